/** Validates a transaction written as JSON. */

import type { Shape, Transaction, TxnGuard, TxnWrite } from '@holdfast/protocol';
import { invalid, txnShapes } from '@holdfast/protocol';
import { asObject, checkNames, checkShape, type JsonObject } from './shape.ts';

export const guardShapes: Readonly<Record<TxnGuard['type'], Shape>> = {
  exists: { id: 'text' },
  absent: { id: 'text' },
  revision: { id: 'text', revision: 'number' },
  field: { id: 'text', field: 'text', value: 'any' },
};

/** @throws {RequestError} VALIDATION naming the invalid item. Limits are checked when the transaction is submitted. */
export function readTransaction(document: unknown): Transaction {
  const parts = asObject(document, 'the transaction', 'write it as {"guards": […], "then": […], "else": […]}');
  checkNames(parts, ['guards', 'then', 'else'], 'the transaction');
  // The casts are safe, because `readList` checks each item against the shape of its type.
  return {
    guards: readList(parts, 'guards', guardShapes) as unknown as readonly TxnGuard[],
    thenDo: readList(parts, 'then', txnShapes) as unknown as readonly TxnWrite[],
    elseDo: readList(parts, 'else', txnShapes) as unknown as readonly TxnWrite[],
  };
}

function readList(parts: JsonObject, name: string, shapes: Readonly<Record<string, Shape>>): readonly JsonObject[] {
  const list = parts[name] ?? [];
  if (!Array.isArray(list)) throw invalid(`"${name}" is not an array`, 'write it as […]');
  return list.map((item: unknown, i) => {
    const location = `item ${i + 1} of "${name}"`;
    const object = asObject(item, location, 'write it as {"type": …}');
    const { type } = object;
    const shape = typeof type === 'string' && Object.hasOwn(shapes, type) ? shapes[type] : undefined;
    if (shape === undefined) {
      throw invalid(`${location} has an unknown type`, `use one of ${Object.keys(shapes).join(', ')}`);
    }
    checkShape(object, { type: 'text', ...shape }, location);
    return object;
  });
}
