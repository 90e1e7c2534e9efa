/** The same user ID can be a different person in each application, so a logout by user must not cover several unasked. */
import type { RequestOptions } from '@holdfast/client';
import type { Selection } from '@holdfast/client/internal';
import { RequestError, recordsPrefixOf } from '@holdfast/protocol';

const NAMED_MAX = 10;

/** Its text names no session, so a helpdesk may read it. */
export class SeveralApplications extends RequestError {}

/**
 * Returns what to delete.
 * @param parameter with which the route chooses an application
 * @throws {RequestError} VALIDATION if the selection has the logins of several applications
 */
export async function checkOneApplication(
  given: Selection,
  parameter: 'application' | 'prefix',
  options: RequestOptions,
): Promise<Selection> {
  const { applications, selection } = await given.surveyLogins(options);
  if (applications.length <= 1) return selection;
  const quote = (guard: string) => JSON.stringify(parameter === 'prefix' ? recordsPrefixOf(guard) : guard);
  const names = applications
    .slice(0, NAMED_MAX)
    .map(({ db, guards }) => `${guards.map(quote).join(' and ')} in database ${db}`);
  const list = [...names, ...(applications.length > NAMED_MAX ? ['…'] : [])].join(', ');
  throw new SeveralApplications({
    code: 'VALIDATION',
    problem: `nothing was ended, because this user ID has logins in ${applications.length} applications: ${list}`,
    hint: `choose one with db and ${parameter}, or add allApplications`,
  });
}
