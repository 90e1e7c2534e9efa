/** What a package records for those who later ask why a login ended, or where it was used. */
import assert from 'node:assert/strict';
import { until } from '../../../../test-kit/src/waiting.ts';
import type { Account, App } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Site } from '../site.ts';

export const [HOME, CAFE] = ['192.0.2.7', '2001:db8::7'];

const [ONE, ALL, DEVICE, OTHERS] = ['SESSION.END', 'SESSION.DELUSER', 'SESSION.ENDDEVICE', 'SESSION.ENDOTHERS'];

type Ending = readonly [command: string, reason: string];

export async function reasons(site: Site): Promise<void> {
  const [app] = await site.pair();
  /** The first command that deletes the account's newest record must be the specified one, and carry the reason. */
  const assertReason = async (account: Account, [command, reason]: Ending, end: () => Promise<unknown>) => {
    using watch = site.watch(account, (await site.keys(account)).slice(-1));
    await end();
    const words = watch.commands.find(([name = '']) => ['DEL', ONE, ALL, DEVICE, OTHERS].includes(name)) ?? [];
    assert.equal(
      words[0],
      command,
      `"${words.join(' ')}" ends a login for the reason ${reason}, instead of ${command}`,
    );
    assert.equal(words[words.indexOf('REASON') + 1], reason, `"${words.join(' ')}" lacks the reason ${reason}`);
  };
  const onNewAccount = async (ending: Ending, end: (browser: Browser, ann: Account) => Promise<unknown>) => {
    const ann = await app.register();
    const browser = await app.addDevice(ann);
    await assertReason(ann, ending, () => end(browser, ann));
  };
  const bob = await app.register('bob');
  await onNewAccount([ONE, 'logout'], (browser) => app.call(browser, 'logout'));
  await onNewAccount([OTHERS, 'other-device'], (browser) => app.call(browser, 'others'));
  await onNewAccount([DEVICE, 'other-device'], async (browser, ann) => {
    const [device] = await app.list(browser);
    await app.call(await app.addDevice(ann), `end/${device?.id}`);
  });
  const atNewPassword = site.framework.endsAtSavedPassword ? ALL : OTHERS;
  await onNewAccount([atNewPassword, 'password-change'], (browser) => app.call(browser, 'password/another-secret'));
  await onNewAccount([ALL, 'password-change'], (_, ann) => app.call(new Browser(), `reset/${ann.name}`));
  await onNewAccount([ALL, 'account-deleted'], (_, ann) => app.call(new Browser(), `remove/${ann.name}`));
  await onNewAccount([ONE, 'replaced'], (browser) => app.logIn(bob, {}, browser));
  await onNewAccount([ALL, 'application'], (_, ann) => app.call(new Browser(), `end-all/${ann.id}`));

  const [ann, desk] = [await app.register(), await app.addDevice(await app.register('admin'))];
  await app.call(desk, `impersonate/${ann.name}`);
  await assertReason(ann, [ONE, 'impersonation-end'], () => app.call(desk, 'return'));
}

/** A browser at this address, with another one's cookies. */
export function at(address: string, original = new Browser()): Browser {
  const browser = new Browser({ ...original.headers, 'x-forwarded-for': address });
  for (const [name, value] of original.cookies) browser.cookies.set(name, value);
  return browser;
}

async function addressesAt(app: App, account: Account): Promise<unknown> {
  return (await app.listOf(account)).map(({ address, addresses }) => ({ address, addresses }));
}

export async function addresses(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const owner = await first.addDevice(ann, {}, at(HOME));
  assert.deepEqual(await addressesAt(first, ann), [{ address: HOME, addresses: [HOME] }]);
  assert.equal(await second.user(at(CAFE, owner)), ann.name);
  // A check replies before it records its address.
  await until('the second address is listed', async () => (await first.listOf(ann))[0]?.addresses?.length === 2);
  await site.assertIn([owner, at('unknown', owner)], ann, 'an address logged the user out');
  assert.deepEqual(await addressesAt(first, ann), [{ address: HOME, addresses: [CAFE, HOME] }]);
  const { body } = await first.call(owner, 'devices');
  for (const address of [HOME, CAFE]) assert.ok(body.includes(address), `the page of devices lacks ${address}`);
}

export async function withoutAddresses(site: Site): Promise<void> {
  await using app = await site.spawn(() => ({ ADDRESSES: '0' }));
  const ann = await (await app.listening()).register();
  using watch = site.watch(ann);
  const owner = await app.addDevice(ann, {}, at(HOME));
  assert.equal(await app.user(at(CAFE, owner)), ann.name);
  assert.deepEqual(await addressesAt(app, ann), [{ address: '', addresses: [] }]);
  const sent = watch.commands.flat().filter((word) => word.includes(HOME) || word.includes(CAFE));
  assert.deepEqual(sent, [], 'the package sent an address');
}
