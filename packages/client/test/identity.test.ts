// Tier: short
import assert from 'node:assert/strict';
import { limits } from '@holdfast/protocol';
import { EpochFence } from '../src/connections/epoch-fence.ts';
import { Epochs } from '../src/connections/epochs.ts';
import { ClientIdentity, EarlierIdentity, formatRequestId, parseRequestId } from '../src/identity/identity.ts';

const { clientWindow, clientKeptBytesMax } = limits;
const HEX = 'ab'.repeat(16);

describe('a request ID', () => {
  it('is read and written with or without its creation time', () => {
    for (const text of [`${HEX}:5:1`, `${HEX}:1`]) assert.equal(formatRequestId(parseRequestId(text)), text);
  });

  it('is refused unless it is text with exact numbers', () => {
    for (const text of ['', `${HEX}:0`, `${HEX}:${2 ** 53}`, `${HEX}:${2 ** 53}:1`, [`${HEX}:1`]])
      assert.throws(() => parseRequestId(text as string), { code: 'VALIDATION' });
  });

  it('of an earlier client releases no response that this client may still need', () => {
    const earlier = new EarlierIdentity(parseRequestId(`${HEX}:5:1`));
    assert.deepEqual([earlier.lowestUnanswered(9), earlier.lowestUnanswered(clientWindow + 1)], [1, 2]);
    assert.deepEqual([earlier.createdMs, earlier.isAbandoned(), earlier.giveUpThrough()], [5, false, true]);
  });
});

describe("the window of a client's writes", () => {
  let identity: ClientIdentity;
  beforeEach(() => {
    identity = new ClientIdentity(new Uint8Array(16));
  });
  const lowest = () => identity.lowestUnanswered(Number.POSITIVE_INFINITY);
  const begin = (...sizes: (number | undefined)[]) => sizes.map((size) => identity.begin(size));

  it('makes room by giving up abandoned writes, but never open ones', () => {
    assert.deepEqual(begin(...Array(clientWindow + 1).fill(0)).slice(-2), [clientWindow, undefined]);
    identity.abandon(1);
    assert.deepEqual([begin(0, 0), lowest()], [[clientWindow + 1, undefined], 2]);
  });

  it('does not confuse writes that are a whole window apart', () => {
    begin(...Array(clientWindow).fill(0));
    identity.complete(clientWindow + 1, 0);
    identity.abandon(clientWindow + 1);
    assert.deepEqual([lowest(), identity.isAbandoned(1)], [1, false]);
    identity.complete(1, 0);
    identity.abandon(identity.begin(0) ?? 0);
    identity.complete(1, 0);
    assert.deepEqual([identity.isAbandoned(1), identity.isAbandoned(clientWindow + 1)], [false, true]);
  });

  it('counts cached responses until it has moved past them', () => {
    assert.deepEqual(begin(10, undefined, clientKeptBytesMax - 10), [1, 2, undefined]);
    identity.complete(2, clientKeptBytesMax - 20);
    assert.deepEqual(begin(10, 9), [undefined, 3]);
    identity.complete(1, 10);
    assert.deepEqual(begin(clientKeptBytesMax - 10, 1), [4, undefined]);
  });

  it('moves past an abandoned write only after all older writes have ended', () => {
    begin(0, 0, 0);
    for (const sequence of [2, 3]) identity.abandon(sequence);
    assert.equal(identity.giveUpThrough(2), false);
    identity.complete(1, 0);
    assert.deepEqual([identity.giveUpThrough(2), lowest()], [true, 3]);
  });

  const overloads = [
    ['small responses', 0, 0, 1],
    ['responses of unknown size', undefined, 0, 2],
    ['a full cache', 0, clientKeptBytesMax, 2],
  ] as const;
  for (const [name, abandonedBytes, cachedBytes, expected] of overloads) {
    it(`gives up ${expected - 1} abandoned writes for a refused batch, given ${name}`, () => {
      begin(abandonedBytes, abandonedBytes, undefined);
      for (const sequence of [1, 2, 1, 2]) identity.abandon(sequence);
      identity.complete(3, cachedBytes);
      identity.refused(1);
      identity.refused(1);
      assert.equal(lowest(), expected);
    });
  }
});

describe('the known recovery epoch', () => {
  it('only rises, and each rise is reported until the listener is removed', () => {
    const epochs = new Epochs();
    const seen: number[] = [];
    const stop = epochs.onIncrease(() => seen.push(epochs.of('a')));
    for (const epoch of [0, 2, 2, 1, 3]) epochs.observe('a', epoch);
    stop();
    epochs.observe('a', 4);
    assert.deepEqual([seen, epochs.of('b')], [[2, 3], 0]);
  });

  it('makes a client leave the open connections to former members, and close new ones', () => {
    const events: string[] = [];
    const fence = new EpochFence(new Epochs(), ({ address }) => events.push(`left ${address}`));
    const admit = (address: string, clusterId: string, epoch?: number, hasEnded = false) =>
      fence.admit({
        address,
        hasEnded,
        welcome: { clusterId, extensions: { epoch } },
        close: () => events.push(`closed ${address}`),
      } as never);
    admit('old', 'a');
    admit('ended', 'a', 0, true);
    admit('unrelated', 'b');
    admit('new', 'a', 1);
    assert.throws(() => admit('late', 'a'), { code: 'NOT_READY' });
    assert.deepEqual(events, ['left old', 'closed late']);
  });
});
