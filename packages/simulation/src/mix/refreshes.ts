/**
 * Users who open pages, so that their applications refresh sessions without changing them. Several connections share each
 * session, and now and then one of them changes it, or logs the user out.
 */
import type { Words } from '../model/redis-units.ts';
import { beginWindow, type CallerPorts } from './caller.ts';
import { RedisCaller } from './redis-caller.ts';
import { VISITOR_PREFIX } from './visitors.ts';

const CONNECTIONS = 3;
const TTL_MS = 40_000;
/** About this many commands are sent on each connection in a run. */
const COMMANDS = 100;

export function runRefreshes(ports: CallerPorts, isOver: () => boolean): Promise<unknown> {
  const { scheduler, profile } = ports.world;
  const { inputs } = ports;
  const { random } = inputs;
  let [logins, changes, ttlMs] = [0, 0, TTL_MS];
  const startMs = Math.round(scheduler.nowMs);

  const draw = (): Words => {
    const key = `${VISITOR_PREFIX}refreshed-${startMs}-${logins}`;
    const percent = random.below(100);
    if (percent < 1) logins += 1;
    else if (percent < 4) changes += 1;
    else if (percent < 6) ttlMs = TTL_MS + random.pick([-5_000, -100, 300, 5_000]);
    // Few commands are equal, so that the model can tell which of them has written.
    ttlMs += 1;
    const [value, ms] = [`cart-${changes}`, String(ttlMs)];
    const atMs = String(inputs.state.timeMs + inputs.state.wallOffsetMs + ttlMs);
    const leftMs = (inputs.state.get(key)?.expiresAt ?? 0) - beginWindow(ports.world)().earliestMs;
    if (percent < 1) return ['del', key];
    // This shortens the expiry a little, so it must be written, although a retry of it would postpone the expiry.
    if (percent >= 85 && leftMs > TTL_MS / 2)
      return ['pexpire', key, String(Math.round(leftMs) - 3 - random.below(30))];
    if (percent < 6) return ['set', key, value, 'PX', ms];
    return random.pick([
      ['pexpire', key, ms],
      ['pexpireat', key, atMs],
      ['set', key, value, 'PX', ms],
      ['set', key, value, 'PX', ms],
      ['psetex', key, ms, value],
      ['set', key, value, 'PXAT', atMs],
      ['pttl', key],
    ]);
  };
  const browse = async (): Promise<void> => {
    const caller = new RedisCaller(ports);
    while (!isOver()) {
      await caller.sendAlone(draw());
      await scheduler.sleep(random.between(0, (2 * profile.faultMs) / COMMANDS));
    }
    caller.leave();
  };
  return Promise.all(Array.from({ length: CONNECTIONS }, browse));
}
