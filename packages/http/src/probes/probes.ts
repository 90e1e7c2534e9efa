import { text } from '../exchange/answer.ts';
import type { Route } from '../exchange/route.ts';
import type { Subject } from '../subject.ts';

/** For load balancers and supervisors. */
export function probes(subject: Subject): readonly Route[] {
  return [
    { method: 'GET', path: '/livez', access: 'anyone', answer: () => text('ok\n') },
    {
      method: 'GET',
      path: '/readyz',
      access: 'anyone',
      answer: async ({ query }) => {
        const probe = query.get('probe') ?? 'write';
        if (probe !== 'read' && probe !== 'write') return text('probe must be read or write\n', 400);
        const problem = await subject.notReady(probe);
        return problem === undefined ? text('ok\n') : text(`${problem}\n`, 503);
      },
    },
  ];
}
