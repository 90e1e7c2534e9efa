/** Tokens and policies that the chart's values declare. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { until } from '../../../test-kit/src/waiting.ts';
import type { Store } from '../containers/load.ts';
import { block, replaced } from '../containers/page.ts';
import { secured } from './security.ts';
import type { Workspace } from './workspace.ts';

/** Installs with the page's declared token and policies, and so without `kubectl exec`. */
export async function installWithToken(user: Workspace): Promise<void> {
  await user.run(block('Declare tokens'));
  await user.write('tokens.yaml', block('Declare tokens', 1) + block('Declare policies'));
  const install = await secured(user, block('Install').replace(/\n.*/s, ''));
  await user.run(replaced(install, '--set', '--values tokens.yaml --set'));
}

export async function untilRefused(store: Store): Promise<void> {
  const isRefused = () =>
    store.get('first').then(
      () => false,
      ({ message }: Error) => /WRONGPASS|NOAUTH/.test(message),
    );
  await until('the cluster refuses the token', isRefused, 120_000, 500);
}

/** Deletes a new session under the declared policy, and saves it again. @returns its key */
export async function assertLogoutIsFinal(store: Store): Promise<string> {
  const key = `sess:${randomUUID()}`;
  await store.set(key, 'logged in');
  assert.equal(await store.del(key), 1);
  await assertStaysDeleted(store, key);
  return key;
}

async function assertStaysDeleted(store: Store, key: string): Promise<void> {
  await store.set(key, 'late');
  assert.equal(await store.get(key), null, `a late save undid the logout of ${key}`);
}

export async function declaredTokens(user: Workspace): Promise<string> {
  const list = async (): Promise<{ name: string }[]> => JSON.parse(await user.holdfast('token list --json')).items;
  const names = async () => (await list()).map(({ name }) => name);
  const declare = async (values: string) => {
    await user.write('tokens.yaml', values);
    return user.attempt(block('Declare tokens', 2));
  };
  const apply = async (values: string) => {
    const { code, stderr } = await declare(values);
    assert.equal(code, 0, stderr);
  };
  await installWithToken(user);
  const pods = await user.podIds();
  const connect = await user.deployApplication();
  const old = connect(await user.tokenIn('web-holdfast'));
  let current = old;
  const store: Store = {
    set: (key, value) => current.set(key, value),
    get: (key) => current.get(key),
    del: (key) => current.del(key),
    close: () => [old.close(), current.close()],
  };
  await using load = user.startLoad(store);
  const loggedOut = await assertLogoutIsFinal(store);
  await apply(block('Declare tokens', 1));
  assert.deepEqual(await names(), ['web-a']);
  await assertStaysDeleted(store, loggedOut);

  await user.holdfast("policy remove 'sess:*'");
  await store.set(loggedOut, 'late');
  assert.equal(await store.get(loggedOut), 'late', 'only the policy drops the save');

  const both = block('Rotate a token', 1);
  const refused = await declare(both);
  assert.notEqual(refused.code, 0);
  assert.match(await user.run('kubectl logs job/holdfast-tokens'), /the Secret web-holdfast-b is missing/);
  await user.run(block('Rotate a token'));
  await apply(both);
  // The upgrade has set the removed policy again, because the values still list it.
  await assertLogoutIsFinal(store);
  const { version: withBoth } = JSON.parse(await user.run('helm status holdfast --output json'));
  current = connect(await user.tokenIn('web-holdfast-b'));
  await load.progress();
  await apply(both.replace(/.*web-a.*\n/, ''));
  assert.deepEqual(await names(), ['web-a', 'web-b'], 'leaving the list revokes nothing');

  await user.run(block('Rotate a token', 2));
  await user.run(replaced(block('Roll back'), 'holdfast', `holdfast ${withBoth}`));
  await apply(both);
  assert.match(await user.run('kubectl logs job/holdfast-tokens'), /revoked web-a.*unchanged web-b/s);
  assert.deepEqual(await names(), ['web-b']);
  await untilRefused(old);
  assert.deepEqual(await user.podIds(), pods, 'no node restarts');
  return await load.check();
}
