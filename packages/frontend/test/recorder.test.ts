// Tier: short
import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { rootPrincipal } from '../src/principal.ts';
import { type Measurement, Recorder } from '../src/requests/recorder.ts';

describe('the recorder of requests', () => {
  it('times the requests of a turn by one clock reading, and logs those that are slow or large', () => {
    let readings = 0;
    const monotonicMs = (): number => 1_000 + readings++;
    const meter = new Meters(() => 0).requests;
    const turnEnds: (() => void)[] = [];
    const clock = Object.assign(new ManualClock(), { monotonicMs });
    const recorder = new Recorder({ clock, meter, soon: (run) => turnEnds.push(run) });
    const durations: number[] = [];
    const add = (operation: string, changes: Partial<Measurement>): void =>
      recorder.add({
        caller: rootPrincipal('10.0.0.1:1'),
        startedAtMs: 999,
        start: meter.timeline.mark(0),
        receivedBytes: 10,
        sentBytes: 20,
        isError: false,
        measure: (durationMs) => durations.push(durationMs),
        describe: () => ({ protocol: 'redis', operation, id: undefined, outcome: 'ok', isWrite: false }),
        ...changes,
      });
    add('quick', { isError: true });
    add('slow', { startedAtMs: 500 });
    add('left out', { startedAtMs: 500, start: undefined });
    add('transaction', { queuedBytes: 300_000 });
    add('no traffic', { startedAtMs: 500, caller: undefined });
    for (const run of turnEnds) run();

    assert.deepEqual([readings, turnEnds.length, durations], [1, 1, [1, 500, 500, 1, 500]]);
    const logged = (['latency', 'size'] as const).map((why) => meter.slowLog.entries(why).map((e) => e.operation));
    assert.deepEqual(logged, [['slow'], ['transaction']]);
    const [client] = meter.traffic.clients;
    assert.deepEqual(
      [client?.requestsPerSecond, client?.errorsPerSecond, client?.receivedBytesPerSecond, client?.sentBytesPerSecond],
      [4, 1, 40, 80],
    );
  });
});
