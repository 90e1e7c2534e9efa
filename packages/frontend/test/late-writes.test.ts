// Tier: short
import assert from 'node:assert/strict';
import type { Clock } from '@holdfast/base';
import { failureOf, type ReplyTarget, transferMs } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { localPrincipal, ProxySenders, Requester, type RequestService, Sender } from '../src/index.ts';
import { ListenerCall } from '../src/requests/listener-call.ts';

describe('a write with a sender', () => {
  let timers: ManualClock;
  /** Time in which no timer ran, and the part of it that was spent computing. */
  let blocked: { elapsedMs: number; cpuMs: number };
  let service: RequestService;
  let attempts: { readonly target: ReplyTarget; readonly timeoutMs: number }[];

  beforeEach(() => {
    [timers, blocked, attempts] = [new ManualClock(), { elapsedMs: 0, cpuMs: 0 }, []];
    const clock: Clock = {
      monotonicMs: () => timers.monotonicMs() + blocked.elapsedMs,
      cpuMs: () => blocked.cpuMs,
      wallMs: () => 0,
      after: (delayMs, run) => timers.after(delayMs, run),
    };
    service = testService(
      { submitQuery() {}, submitWrite: (_id, _code, _body, timeoutMs, target) => attempts.push({ target, timeoutMs }) },
      { clock },
    );
    service.pauses.start();
  });

  const now = (): number => service.clock.monotonicMs();
  const validity = () => attempts.at(-1)?.target.sender?.validity(now());
  const propose = (sizeBytes: number) =>
    attempts.at(-1)?.target.sender?.validity(now(), undefined, transferMs(sizeBytes));

  function write(sender = new Sender(service.pauses, now())) {
    const deleted = new Requester(service, localPrincipal('test'), 8_000, sender).delete('k');
    const close = (): void => sender.onClose(now(), false);
    return { sender, close, code: deleted.catch((error) => failureOf(error).code) };
  }

  it('is valid until just before a timeout of a second, and briefly again if its client outlasts that', async () => {
    const startMs = now();
    write();
    const validities = [validity()];
    for (const waitMs of [900, 200, 50, 850]) validities.push(await timers.pass(waitMs).then(validity));
    assert.deepEqual(validities, [startMs + 950, 'later', 'later', startMs + 1_400, startMs + 2_750]);
  });

  it('expires sooner by the time that it may have waited in its socket', () => {
    const startMs = now();
    blocked.elapsedMs = 500;
    write();
    assert.equal(validity(), startMs + 950);
  });

  for (const [sizeBytes, lastsMs] of [
    [1, 950],
    [2 * 1_048_576, 1_950],
  ] as const) {
    it(`of ${sizeBytes} bytes is not renewed for a client that is being disconnected, and delays the close until it expires`, async () => {
      const sender = new Sender(service.pauses, now());
      const stored = new Requester(service, localPrincipal('test'), 600_000, sender).store('k', 'v'.repeat(sizeBytes));
      const code = stored.catch((error) => failureOf(error).code);
      const untilMs = propose(sizeBytes);
      let isClosed = false;
      sender.disconnect(() => {
        isClosed = true;
      });
      await timers.pass(500);
      assert.equal(validity(), untilMs);
      await timers.pass(lastsMs - 501);
      assert.deepEqual([validity(), isClosed], [sizeBytes === 1 ? untilMs : 'later', false]);
      await timers.pass(1);
      assert.equal(validity(), 'never');
      attempts[0]?.target.fail(0, { code: 'TIMEOUT', timeoutMs: 0 });
      await timers.pass(200);
      assert.deepEqual([isClosed, attempts.length], [true, 1]);
      assert.equal(await code, 'OUTCOME_UNKNOWN');
    });
  }

  it('delays the close until it expires, although a smaller write has followed it', async () => {
    const sender = new Sender(service.pauses, now());
    const requester = new Requester(service, localPrincipal('test'), 600_000, sender);
    for (const sizeBytes of [2 * 1_048_576, 1]) {
      void requester.store('k', 'v'.repeat(sizeBytes));
      propose(sizeBytes);
    }
    sender.disconnect(() => {});
    await timers.pass(1_949);
    assert.deepEqual([attempts.length, validity(), sender.hasClosed], [2, 'later', false]);
    await timers.pass(1);
    assert.equal(sender.hasClosed, true);
  });

  it('does not delay the close while it waits for its turn, and is then dropped', async () => {
    const store = (sender?: Sender) =>
      new Requester(service, localPrincipal('test'), 600_000, sender).store('k', 'v'.repeat(4 * 1_048_576));
    void store();
    const sender = new Sender(service.pauses, now());
    const code = store(sender).catch((error) => failureOf(error).code);
    sender.disconnect(() => {});
    assert.equal(sender.hasClosed, true);
    attempts[0]?.target.reply(0, 'store', metadata);
    assert.deepEqual([await code, attempts.length], ['UNREACHABLE', 1]);
  });

  it('is never retried once its client has given up', async () => {
    const { close, code } = write();
    await timers.pass(1_000);
    close();
    assert.equal(validity(), 'never');
    attempts[0]?.target.fail(0, { code: 'OUTCOME_UNKNOWN', requestId: '' });
    await timers.pass(100);
    assert.deepEqual([await code, attempts.length], ['OUTCOME_UNKNOWN', 1]);
  });

  it('of a client that sent and closed is not made late by the time that its earlier requests take', async () => {
    const { close, sender } = write();
    close();
    for (let step = 0; step < 5; step += 1) {
      await timers.pass(2_000);
      attempts[step]?.target.reply(0, 'delete', { deleted: 1 });
      write(sender);
    }
    assert.equal(attempts.length, 6);
    await timers.pass(3_001);
    assert.equal(await write(sender).code, 'UNREACHABLE');
  });

  it('is late if the reply to an earlier write and the close both waited through a pause', async () => {
    const { close, sender } = write();
    blocked.elapsedMs = 1_600;
    attempts[0]?.target.reply(0, 'delete', { deleted: 1 });
    const next = write(sender);
    close();
    await timers.pass(200);
    assert.deepEqual([await next.code, attempts.length], ['UNREACHABLE', 1]);
  });

  it('of a client that sent and closed during a pause too short for a timeout is served', async () => {
    blocked.elapsedMs = 800;
    write().close();
    await timers.pass(200);
    assert.equal(attempts.length, 1);
  });

  it('of a bulk load is served by a starved node, whose short pauses add up to seconds', () => {
    const { sender, close } = write();
    for (let turn = 0; turn < 4; turn += 1) {
      blocked.elapsedMs += 700;
      sender.onProgress(now());
    }
    blocked.elapsedMs += 700;
    close();
    assert.equal(sender.isLate(now()), false);
  });

  it('is not proposed again by a node that was paused just after it read the write', () => {
    write();
    blocked.elapsedMs = 1_600;
    assert.equal(validity(), 'later');
  });

  it('is held only briefly after a short pause, and not at all if its client cannot have given up', async () => {
    blocked.elapsedMs = 500;
    write();
    assert.equal(attempts.length, 1);
    await timers.pass(200);
    blocked.elapsedMs += 1_600;
    write();
    assert.equal(attempts.length, 1);
    await timers.pass(100 + 5 * 17);
    assert.equal(attempts.length, 2);
  });

  it('is refused only if other clients have failed over, and the node says so meanwhile', async () => {
    service.pauses.hasPeers = () => true;
    blocked.elapsedMs = 1_600;
    const [abandoned, waiting] = [write(), write()];
    assert.equal(service.pauses.isRefusing, false);
    abandoned.close();
    assert.equal(service.pauses.isRefusing, true);
    await timers.pass(200);
    assert.deepEqual([await waiting.code, service.pauses.isRefusing], ['NOT_READY', false]);
    write();
    assert.equal(attempts.length, 1);
  });

  it('is served by a starved node that pauses in every turn', async () => {
    blocked.elapsedMs = 900;
    write();
    assert.equal(attempts.length, 0);
    await timers.pass(100);
    for (let turn = 0; turn < 5; turn += 1) {
      blocked.elapsedMs += 700;
      await timers.pass(9);
    }
    assert.equal(attempts.length, 1);
  });

  it('waits after a pause until the listeners have read their backlog, and with it any close', async () => {
    let hasBacklog = true;
    service.pauses.waitFor(() => hasBacklog);
    blocked.elapsedMs = 2_000;
    const [abandoned] = [write(), write()];
    await timers.pass(10_000);
    assert.equal(attempts.length, 0);
    abandoned.close();
    hasBacklog = false;
    await timers.pass(500);
    assert.deepEqual([await abandoned.code, attempts.length], ['UNREACHABLE', 1]);
  });

  it('is late after a long second pause that began before the node had caught up with the first', async () => {
    blocked.elapsedMs = 10_000;
    await timers.pass(100);
    blocked.elapsedMs += 20_000;
    await timers.pass(100);
    write().close();
    await timers.pass(1_000);
    assert.equal(attempts.length, 0);
  });

  it('is not held for good by a flood of connections', async () => {
    service.pauses.waitFor(() => true);
    blocked.elapsedMs = 2_000;
    write();
    await timers.pass(15_100);
    assert.equal(attempts.length, 1);
  });

  it('is served if a long computation delays the news of a prompt close', () => {
    const { close } = write();
    blocked = { elapsedMs: 2_000, cpuMs: 1_800 };
    close();
    assert.equal(validity(), now() + 750);
  });

  describe('that a proxy relays', () => {
    const newSender = () => new Sender(service.pauses, now());

    it('must arrive within 0.95 s at first, and within 0.1 s later, unless its client has given up', async () => {
      const sender = newSender();
      assert.equal(sender.arrivalDeadline(now()), 950);
      await timers.pass(1_500);
      assert.deepEqual([sender.arrivalDeadline(now()), sender.isAwaited(now())], [1_600, true]);
      sender.onClose(now(), false);
      assert.deepEqual([sender.arrivalDeadline(now()), sender.isAwaited(now())], [950, false]);
    });

    it('gets no new deadline just after a short pause', async () => {
      const sender = newSender();
      await timers.pass(1_900);
      blocked.elapsedMs = 200;
      assert.equal(sender.arrivalDeadline(now()), 950);
    });

    it('gets neither a new deadline nor a confirmation while the proxy catches up', async () => {
      const sender = newSender();
      service.pauses.waitFor(() => true);
      blocked.elapsedMs = 2_000;
      await timers.pass(500);
      assert.deepEqual([sender.arrivalDeadline(now()), sender.isAwaited(now())], [950, false]);
    });

    it('is not confirmed while a timeout of a second is ending, counting its time in the socket', async () => {
      blocked.elapsedMs = 300;
      const sender = newSender();
      await timers.pass(700);
      assert.equal(sender.isAwaited(now()), false);
      await timers.pass(200);
      assert.equal(sender.isAwaited(now()), true);
    });

    it('has the earliest deadline of its clients, and is confirmed only if all of them wait', async () => {
      const newOrigin = () => ({ principal: localPrincipal('test'), sender: newSender() });
      const oldest = newOrigin();
      await timers.pass(500);
      const target = { reply() {}, fail() {} };
      const others = [oldest, newOrigin()];
      const outgoing = new ListenerCall(service.clock, newOrigin(), { type: 'redis-set', items: [] }, target, others);
      assert.deepEqual([outgoing.arrivalDeadline(now()), outgoing.isAwaited(now())], [950, true]);
      oldest.sender.onDisconnected();
      assert.equal(outgoing.isAwaited(now()), false);
    });
  });

  describe('behind a proxy', () => {
    function add(senders: ProxySenders, sequence: number, lowestUnanswered = 1, body = new Uint8Array(1)) {
      return senders.add(
        { number: sequence, operationCode: 1, timeoutMs: 5_000, sequence, lowestUnanswered, body },
        now(),
      );
    }

    it('is held until its own confirmation, its cancellation or a new client ID, whichever comes first', () => {
      const senders = new ProxySenders(service.pauses);
      const resumed: string[] = [];
      for (const number of [1, 2, 3]) senders.hold(number, (isConfirmed) => resumed.push(`${number} ${isConfirmed}`));
      senders.remove(3);
      senders.confirm([2, 3]);
      senders.clear();
      senders.confirm([1, 2]);
      assert.deepEqual(resumed, ['3 false', '2 true', '1 false']);
    });

    it('ends when the proxy cancels it, declares it finished, or disconnects', () => {
      const senders = new ProxySenders(service.pauses);
      const writes = [1, 2, 3].map((sequence) => add(senders, sequence));
      const ended = () => writes.map((sender) => sender.validity(now()) === 'never');
      senders.remove(2);
      assert.deepEqual(ended(), [false, true, false]);
      add(senders, 4, 3);
      assert.deepEqual(ended(), [true, true, false]);
      senders.clear();
      assert.deepEqual(ended(), [true, true, true]);
    });

    it('waits after a pause while large writes arrive, behind which its cancellation may be', async () => {
      const senders = new ProxySenders(service.pauses);
      blocked.elapsedMs = 2_000;
      const first = add(senders, 1);
      for (let sequence = 2; sequence < 50; sequence += 1) {
        add(senders, sequence, 1, new Uint8Array(100_000));
        await timers.pass(10);
      }
      assert.equal(first.validity(now()), 'later');
      await timers.pass(200);
      assert.equal(typeof first.validity(now()), 'number');
    });
  });
});
