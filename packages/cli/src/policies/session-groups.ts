/** Tells the sessions of applications that have a login package from those of applications that have none. */
import {
  type Answers,
  isUnusedTransition,
  type ListItem,
  loginKeyOf,
  markerOf,
  mayBeMarker,
  packageField,
  sessionsPrefixOf,
} from '@holdfast/protocol';
import type { SessionClient } from '../io.ts';

const GROUPS_MAX = 16;
const PAGES_MAX = 3;
export const VALUE_BYTES_MAX = 65_536;
/** Where the usual libraries keep the user. */
export const userField =
  /"passport":\{"user"|"user(_?[iI]d)?":|_user_id|warden\.user|login_web_|_security_|SECURITY_CONTEXT/;

type Evidence = 'package' | 'login' | 'none';

export interface SessionGroupsVerdict {
  readonly hasPackage: boolean;
  /** The ID prefixes of the sessions that seem to have no package. */
  readonly withoutPackage: readonly string[];
}

/** Groups a sample of keys by application. Nothing links a login record to its session, so the result is a guess. */
export class SessionGroups {
  /** The applications that have login records, or have had some. */
  readonly #applications = new Set<string>();
  readonly #prefixes = new Set<string>();

  add(item: ListItem): void {
    const { id, metadata } = item;
    // A transition's marker shows its application, and the notes of back-channel logout belong to none.
    if (isUnusedTransition(id, metadata.createdAt, metadata.lastAccessedAt)) return;
    const application = isMarker(item) ? id.slice(0, -markerOf('').length) : loginKeyOf(id)?.applicationPrefix;
    const prefix = metadata.user === null ? sessionsPrefixOf(id) : undefined;
    if (application !== undefined) this.#applications.add(application);
    else if (prefix !== undefined && this.#prefixes.size < GROUPS_MAX) this.#prefixes.add(prefix);
  }

  /** Reads some values of each group, which does not count as an access. */
  async judge(client: SessionClient, timeoutMs?: number): Promise<SessionGroupsVerdict> {
    const prefixes = [...this.#prefixes];
    const evidence = await Promise.all(prefixes.map((prefix) => evidenceIn(client, prefix, timeoutMs)));
    const having = (kind: Evidence): string[] => prefixes.filter((_, at) => evidence[at] === kind);
    const [packaged, unclear] = [having('package'), having('none')];
    // Sessions of visitors, and encrypted ones, are attributed to the remaining applications that have records.
    const isExplained = packaged.length + unclear.length <= this.#applications.size;
    return {
      hasPackage: packaged.length + this.#applications.size > 0,
      withoutPackage: [...having('login'), ...(isExplained ? [] : unclear)],
    };
  }
}

/** Whether this is the key that closes the transition of an application with a package. */
export function isMarker({ id, metadata }: ListItem): boolean {
  return metadata.user === null && mayBeMarker(id, metadata.sizeBytes);
}

/** The keys with this ID prefix, with their values. */
export async function* valuesAt(
  client: SessionClient,
  prefix: string,
  pagesMax = Number.POSITIVE_INFINITY,
  timeoutMs?: number,
): AsyncGenerator<ListItem> {
  const query = {
    type: 'list',
    filter: { prefix, sizeBytesMax: VALUE_BYTES_MAX },
    limit: 1_000,
    withData: true,
  } as const;
  let cursor: string | null = null;
  for (let pages = 0; pages === 0 || (pages < pagesMax && cursor !== null); pages += 1) {
    const page: Answers['list'] = await client.execute<'list'>({ ...query, cursor }, { timeoutMs });
    yield* page.items;
    ({ cursor } = page);
  }
}

async function evidenceIn(client: SessionClient, prefix: string, timeoutMs?: number): Promise<Evidence> {
  let evidence: Evidence = 'none';
  for await (const { data } of valuesAt(client, prefix, PAGES_MAX, timeoutMs)) {
    const value = Buffer.from(data ?? []).toString('latin1');
    if (packageField.test(value)) return 'package';
    if (userField.test(value)) evidence = 'login';
  }
  return evidence;
}
