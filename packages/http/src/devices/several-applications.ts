/** The same user ID can be a different person in each application, so a logout by user must not cover several unasked. */
import type { RequestOptions } from '@holdfast/client';
import { LoginSurvey, type Selection } from '@holdfast/client/internal';
import { type Application, RequestError, recordsPrefixOf } from '@holdfast/protocol';

const NAMED_MAX = 10;

/** In the routes for devices, its text names no session, so a helpdesk may read it. */
export class SeveralApplications extends RequestError {}

/** A session's prefix is only inferred from its key, so it might contain a part of an ID, which a helpdesk must not learn. */
export function withoutSessionPrefixes(application: Application): Application {
  return { ...application, prefix: application.guards.length > 0 ? application.prefix : '', sessionPrefixes: [] };
}

/**
 * Returns what to delete.
 * @param parameter with which the route chooses an application
 * @throws {RequestError} VALIDATION if the selection has the logins of several applications
 */
export async function checkOneApplication(
  given: Selection,
  parameter: 'application' | 'prefix',
  options: RequestOptions,
): Promise<LoginSurvey> {
  const survey = await LoginSurvey.of(given, options);
  const { applications } = survey;
  if (applications.length <= 1) return survey;
  const nameOf = ({ db, guards, sessionPrefixes }: Application): string => {
    const values = parameter === 'prefix' ? [...guards.map(recordsPrefixOf), ...sessionPrefixes] : guards;
    const quoted = values.map((value) => JSON.stringify(value)).join(' and ');
    return `${quoted || 'sessions without a login package'} in database ${db}`;
  };
  const names = applications.slice(0, NAMED_MAX).map(nameOf);
  const list = [...names, ...(applications.length > NAMED_MAX ? ['…'] : [])].join(', ');
  throw new SeveralApplications({
    code: 'VALIDATION',
    problem: `nothing was ended, because this user ID has logins in ${applications.length} applications: ${list}`,
    hint: `choose one with db and ${parameter === 'prefix' ? 'prefix' : 'application or prefix'}, or add allApplications`,
  });
}
