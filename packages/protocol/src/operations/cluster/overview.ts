import { type Part, request, response } from '../../bytes/parts.ts';
import type { Overview } from '../../overview/overview.ts';
import { query } from '../definition.ts';

/** A document sent as JSON text, as in the HTTP API, so that each version can add fields for operators and their tools. */
export const jsonDocument = <Document>(): Part<Document> => ({
  write: (document, to) => void to.push(JSON.stringify(document)),
  read(from, name) {
    const text = from.text(name);
    try {
      const value: unknown = JSON.parse(text);
      if (typeof value === 'object' && value !== null) return value as Document;
    } catch {
      // Refused below.
    }
    throw from.wrong(name, 'a JSON document');
  },
});

/** A summary of the whole cluster, as the receiving node sees it. */
export const overview = query({
  type: 'overview',
  code: 84,
  access: 'monitor',
  keys: 'all',
  request: request<{ readonly type: 'overview' }>('overview', {}),
  answer: response<{ readonly overview: Overview }>({ overview: jsonDocument<Overview>() }),
  isLinearizable: () => false,
  isAlwaysServed: true,
});
