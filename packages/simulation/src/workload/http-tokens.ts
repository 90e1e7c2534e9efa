import { passwordCredential, Requester } from '@holdfast/frontend';
import { encodeValue, isRequestError, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { withRequester } from '../redis/simulated-target.ts';
import type { Random } from '../world/random.ts';
import type { Client } from './client.ts';

const TIMEOUT_MS = 1_500;
const USER = 'user of all scopes';
const BYSTANDER = 'tokens/bystander';

/** `served`: the node accepted the token, whatever it answered. */
export type Response = 'served' | 'refused' | 'unavailable';

/** Authenticates one request, as the HTTP listener does. */
export async function tokenOverHttp(
  machine: Machine,
  token: string,
  use: (requester: Requester) => Promise<unknown>,
): Promise<Response> {
  const { node } = machine;
  if (node === undefined) return 'unavailable';
  let isAccepted = false;
  try {
    await withRequester(machine, async ({ service }) => {
      const credentials = [passwordCredential(Buffer.from(token))];
      const { principal } = await node.authenticator.authenticate({ address: 'http', isLocal: false }, credentials);
      isAccepted = true;
      await use(new Requester(service, principal, TIMEOUT_MS));
    });
  } catch (error) {
    if (!isRequestError(error)) throw error;
    if (!isAccepted) return error.code === 'NOT_AUTHORISED' ? 'refused' : 'unavailable';
  }
  return 'served';
}

/** A user who has sessions in every scope. No token may see or end the session that lies outside all of them. */
export class ScopedUser {
  readonly #root: Client;
  readonly #random: Random;
  #isLoggedIn = false;

  constructor(root: Client, random: Random) {
    this.#root = root;
    this.#random = random;
  }

  async logIn(): Promise<void> {
    const stored = await this.#root.submit(storeCommand(BYSTANDER, encodeValue(1), { user: USER }));
    this.#isLoggedIn = typeof stored !== 'string' && stored.ok;
  }

  async act(requester: Requester): Promise<unknown> {
    const prefix = requester.principal.scope?.prefix ?? '';
    const dice = this.#random.next();
    if (dice < 0.2) return requester.deleteByUser(USER);
    if (dice < 0.6) {
      const userLimit = { sessions: 1, whenFull: 'drop-oldest' } as const;
      return requester.store(`${prefix}login-${this.#random.below(3)}`, 1, { user: USER, userLimit });
    }
    const { items } = await requester.list({ user: USER });
    if (items.length <= 1 && items.every(({ id }) => id.startsWith(prefix))) return;
    throw new Violation('scopes hold', `a token for ${prefix} with a limit of 1 lists ${items.map(({ id }) => id)}`);
  }

  async check(): Promise<void> {
    if (this.#isLoggedIn && (await this.#root.getUntilAnswered(BYSTANDER)) === undefined)
      throw new Violation('scopes hold', `a scoped token has deleted ${BYSTANDER}`);
  }
}
