/** The same user ID can be a different person in each application, so a logout by user must not cover several unasked. */
import type { RequestOptions } from '@holdfast/client';
import type { Selection } from '@holdfast/client/internal';
import { type Application, applicationsOf, invalid, loginKeyOf, type RequestError } from '@holdfast/protocol';

const NAMED_MAX = 10;

export async function applicationsIn(selection: Selection, options: RequestOptions): Promise<Application[]> {
  const samples = new Map<string | undefined, string>();
  for await (const { id } of selection.items(options)) samples.set(loginKeyOf(id)?.applicationPrefix, id);
  return applicationsOf(samples.values());
}

export function severalApplications(applications: readonly Application[]): RequestError {
  const names = applications
    .slice(0, NAMED_MAX)
    .map(({ db, guards }) => `${guards.map((guard) => JSON.stringify(guard)).join(' and ')} in database ${db}`);
  const list = [...names, ...(applications.length > NAMED_MAX ? ['…'] : [])].join(', ');
  return invalid(
    `nothing was ended, because this user ID has logins in ${applications.length} applications: ${list}`,
    'choose one with db and application, or add allApplications',
  );
}
