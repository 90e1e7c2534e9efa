import assert from 'node:assert/strict';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { WebRelease } from './web-release.ts';

const prefix = 'expiry:';
/** The storage's default idle timeout. */
const DAY_SECONDS = 86_400;

/** A read extends a React Router session unless its last commit had a `maxAge`, whichever release made either. */
export async function sharesExpiry(previous: WebRelease, current: WebRelease): Promise<void> {
  for (const format of ['fields', 'json'] as const) {
    const old = await previous.reactRouterStorage({ prefix, format });
    const own = await current.reactRouterStorage({ prefix, format });
    const commits = [
      [old, 3_600],
      [own, undefined],
      [own, DAY_SECONDS],
      [old, 7_200],
      [own, 3_600],
      [old, undefined],
      [own, DAY_SECONDS],
      [old, undefined],
      [old, DAY_SECONDS],
      [own, undefined],
    ] as const;
    let cookie: string | undefined;
    for (const [step, [writer, maxAge]] of commits.entries()) {
      const session = await writer.getSession(cookie);
      session.set('step', step);
      [cookie] = (await writer.commitSession(session, maxAge === undefined ? {} : { maxAge })).split(';');
      for (const reader of [own, old]) {
        const what = `${format}, commit ${step}, read by ${reader === own ? 'this' : 'the previous'} release`;
        const { id, data } = await reader.getSession(cookie);
        assert.deepEqual(data, { step }, what);
        const expiresAt = async () => (await current.client.meta(prefix + id))?.expiresAt ?? assert.fail(what);
        const before = await expiresAt();
        await sleep(20);
        await reader.getSession(cookie);
        assert.equal((await expiresAt()) > before, maxAge === undefined, what);
      }
    }
  }
}
