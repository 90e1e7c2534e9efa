import { answer, type Part, request } from '../../bytes/parts.ts';
import type { Overview } from '../../overview/overview.ts';
import { query } from '../definition.ts';

/** JSON text, as `GET /v1/cluster` answers: that grows with every version, and is for people and their tools. */
const document: Part<Overview> = {
  write: (overview, to) => void to.push(JSON.stringify(overview)),
  read(from, name) {
    const text = from.text(name);
    try {
      const value: unknown = JSON.parse(text);
      if (typeof value === 'object' && value !== null) return value as Overview;
    } catch {
      // Refused below.
    }
    throw from.wrong(name, 'a JSON document');
  },
};

/** The whole cluster at one look, as the asked node sees it. */
export const overview = query({
  type: 'overview',
  code: 84,
  access: 'monitor',
  keys: 'all',
  request: request<{ readonly type: 'overview' }>('overview', {}),
  answer: answer<{ readonly overview: Overview }>({ overview: document }),
  isLinearizable: () => false,
  isAlwaysAnswered: true,
});
