import assert from 'node:assert/strict';
import { basicKinds, type CollectionKind, decodeValue, type MemberChange } from '@holdfast/protocol';
import { finish } from '@holdfast/tables';
import { requireNativeData } from '../src/index.ts';
import { addition, assertEmpty, collectionAt, edit, effects, nameIn } from './collection-harness.ts';
import { audit, type Driven, openAtVersion, openMachine } from './harness.ts';

type Below = (bound: number) => number;

/** A collection as an array, in the order that native clients see. */
class Model {
  readonly kind: CollectionKind;
  readonly rows: [name: string, number: number][] = [];
  readonly #below: Below;

  constructor(kind: CollectionKind, below: Below) {
    this.kind = kind;
    this.#below = below;
  }

  get value(): unknown {
    return this.kind === 'hash' || this.kind === 'zset' ? this.rows : this.rows.map(([name]) => name);
  }

  /** Some need overflow pages, and differ only at the end. */
  randomName(): string {
    const number = this.#below(600);
    return `${'m'.repeat(number % 97 === 0 ? 2_500 : 1 + (number % 37))}${number}`;
  }

  randomChange(isGrowing: boolean): MemberChange {
    const { kind, rows } = this;
    const below = this.#below;
    if (rows.length < 2 || below(10) < (isGrowing ? 9 : 2)) return this.#add(this.randomName());
    const from = below(rows.length);
    if (kind === 'list' || (kind === 'zset' && below(2) === 0)) {
      const { length } = rows.splice(from, 1 + (below(12) === 0 ? below(rows.length - 1) : 0));
      return { type: 'remove', from, to: from + length };
    }
    return { type: 'delete', name: nameIn(kind, rows.splice(from, 1)[0]?.[0] ?? '') };
  }

  #add(name: string): MemberChange {
    const { kind, rows } = this;
    const below = this.#below;
    const choices = kind === 'list' ? [0, rows.length, below(rows.length + 1)] : [0, -Infinity, below(40) / 2];
    const number = choices[below(3)] ?? 0;
    const existing = rows.find((row) => row[0] === name);
    if (kind === 'list') rows.splice(number, 0, [name, 0]);
    else if (existing === undefined) rows.push([name, number]);
    else existing[1] = number;
    if (kind === 'zset') rows.sort((left, right) => left[1] - right[1] || (left[0] < right[0] ? -1 : 1));
    return addition(kind, name, number);
  }
}

function assertMatches(node: Driven, id: string, model: Model, below: Below): void {
  const { kind, rows } = model;
  const value = decodeValue(requireNativeData(node.machine.get(id) ?? assert.fail(), node.machine.readPage));
  assert.deepEqual(kind === 'hash' ? Object.entries(value as object) : value, model.value);
  const collection = collectionAt(node, id);
  const from = below(rows.length);
  const some = [...collection.range(0, from + 9)].slice(from);
  assert.deepEqual([...collection.range(from, from + 9, true)].reverse(), some);
  if (kind === 'list') return;
  for (let probe = 0; probe < 20; probe++) {
    const text = model.randomName();
    const name = nameIn(kind, text);
    const rank: number = rows.findIndex((row) => row[0] === text);
    assert.equal(collection.has(name), rank >= 0);
    if (kind !== 'zset') continue;
    const score: number | undefined = collection.find(name)?.score;
    assert.equal(score, rows[rank]?.[1]);
    if (score === undefined) continue;
    assert.equal(collection.countBelow(score, name, false), rank);
    assert.equal(collection.countBelow(score, undefined, true), rows.filter((row) => row[1] <= score).length);
  }
  let [cursor, scanned] = [0, 0];
  do {
    const page = collection.scan(cursor, 30);
    scanned += page.items.length;
    cursor = page.cursor;
  } while (cursor !== 0);
  assert.equal(scanned, rows.length);
}

describe('collections against a model', () => {
  for (const kind of basicKinds) {
    for (const pageBytes of [128, 512]) {
      it(`a ${kind} with pages of ${pageBytes} bytes grows, shrinks, moves and leaves nothing behind`, async () => {
        let draws = pageBytes * 1_000_003;
        const below: Below = (bound) => finish(draws++) % bound;
        const node = await openAtVersion(3, { memoryBytes: 16_384 });
        const model = new Model(kind, below);
        let source: string | null = null;
        for (let step = 0; step < 105; step++) {
          const changes = Array.from({ length: 1 + below(30) }, () => model.randomChange(step % 80 < 45));
          const id: string = source === null || below(8) === 0 ? `key${step}` : source;
          const operations = [edit(id, kind, source, changes, { pageBytes })];
          if (source !== null && source !== id) operations.splice(below(2), 0, { type: 'delete', ids: [source] });
          node.done(1, effects(...operations));
          source = id;
          if (below(3) === 0) node.done(1, { type: 'reclaim', pages: 1 + below(20) });
          if (step % 3 === 0) assertMatches(node, id, model, below);
          if (step % 35 === 34) await (await audit(node.machine)).verify();
        }
        const replayed = await openMachine();
        for (const entry of node.log.entries) replayed.apply(entry);
        assert.equal(replayed.stateHash(), node.machine.stateHash());
        node.done(1, { type: 'delete', ids: [source ?? ''] });
        assertEmpty(node);
      });
    }
  }
});
