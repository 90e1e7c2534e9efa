import type { HttpBackend } from '../backend.ts';
import { text } from '../exchange/http-response.ts';
import type { Route } from '../exchange/route.ts';

/** Liveness and readiness probes, for load balancers and supervisors. */
export function probes(backend: HttpBackend): readonly Route[] {
  return [
    { method: 'GET', path: '/livez', access: 'anyone', handle: () => text('ok\n') },
    {
      method: 'GET',
      path: '/readyz',
      access: 'anyone',
      handle: async ({ query }) => {
        const probe = query.get('probe') ?? 'write';
        if (probe !== 'read' && probe !== 'write') return text('probe must be read or write\n', 400);
        const voter = query.get('voter') ?? 'false';
        if (!['', 'true', 'false'].includes(voter)) return text('voter must be true or false\n', 400);
        const problem = await backend.notReady(probe, voter !== 'false');
        return problem === undefined ? text('ok\n') : text(`${problem}\n`, 503);
      },
    },
  ];
}
