/** The client protocol: the codes of its frames and operations, and the order of each operation's fields. */
import { importFrom, type Offer } from './offer.ts';

interface Encoder {
  encode(value: unknown): unknown;
}
interface Definition {
  readonly type: string;
  readonly code: number;
  readonly request: Encoder;
  readonly answer: Encoder;
}

/** Optional fields that select another layout. Without them, the encoder shows the basic layout. */
const omitted: readonly string[] = ['protocol store request.userLimit.prefix', 'protocol get request.noTouch'];

export async function addProtocol(offer: Offer, clone: string): Promise<void> {
  const frames = await importFrom<{ frameKinds: Record<string, number> }>(clone, 'protocol', 'frames/frames.js');
  for (const [kind, code] of Object.entries(frames.frameKinds)) offer.add(`protocol frame ${kind} code ${code}`);
  const table = await importFrom<Record<'writes' | 'queries', Definition[]>>(clone, 'protocol', 'operations/table.js');
  for (const { type, code, request, answer: reply } of [...table.writes, ...table.queries]) {
    offer.add(`protocol ${type} code ${code}`);
    addLayout(offer, `protocol ${type} request`, request);
    addLayout(offer, `protocol ${type} response`, reply);
  }
}

/**
 * Gives the encoder a value that has every field, and lists of one item, and notes the order in which it reads them. For a
 * layout that is declared with `parts`, that is the order on the wire. The few other encoders may read in another order or
 * stop early: `protocol/test/first-release.test.ts` compares bytes.
 */
function addLayout(offer: Offer, body: string, encoder: Encoder): void {
  const spy = (path: string): unknown => {
    const fields = new Map<string, unknown>();
    const list = (): unknown[] => [spy(`${path}[]`)];
    return new Proxy(
      {},
      {
        get(_, name) {
          if (name === Symbol.toPrimitive) return () => 1;
          if (name in Array.prototype && name !== 'keys' && name !== 'values' && name !== 'filter') {
            const items = list();
            const member = Reflect.get(items, name);
            return typeof member === 'function' ? member.bind(items) : member;
          }
          if (typeof name === 'symbol' || omitted.includes(`${path}.${name}`)) return undefined;
          if (!fields.has(name)) {
            if (name !== 'toJSON') offer.add(`${path}.${name} at ${fields.size}`);
            fields.set(name, spy(`${path}.${name}`));
          }
          return fields.get(name);
        },
      },
    );
  };
  try {
    encoder.encode(spy(body));
  } catch {
    // It has read the fields by the time that it finds that it cannot pack them.
  }
}
