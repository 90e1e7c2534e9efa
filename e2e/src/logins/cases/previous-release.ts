/** A rolling upgrade, in which this release and the previous one serve the same users. Proxies are upgraded before packages. */
import assert from 'node:assert/strict';
import { builtRelease } from '../../built-release.ts';
import { commandIn } from '../../cluster-process.ts';
import { ProxyProcess } from '../../proxy-process.ts';
import { type Account, type App, remembered } from '../app.ts';
import type { Browser } from '../browser.ts';
import type { Urls } from '../servers.ts';
import { DEVICES_MAX, type Site } from '../site.ts';
import { assertError } from './rules.ts';

export async function previousRelease(site: Site): Promise<void> {
  const release = await builtRelease();
  await using proxy = await ProxyProcess.start(site.servers.store.cluster.addresses, [], [], commandIn(release));
  const throughNew = () => ({ LIMIT: `${DEVICES_MAX}` });
  const throughOld = ({ logins }: Urls) => ({
    ...throughNew(),
    LOGINS_URL: logins.replace(/@[^/]+/, `@${proxy.address}`),
  });
  const spawnOld = await site.withPackageOf(release);
  await using oldOnOld = await spawnOld(throughOld);
  await using oldOnNew = await spawnOld(throughNew);
  await using newOnOld = await site.spawn(throughOld);
  await using newOnNew = await site.spawn(throughNew);
  const named = { oldOnOld, oldOnNew, newOnNew };
  const apps = await Promise.all(Object.values(named).map((app) => app.listening()));

  /** Every instance also saves the session, so that the next one reads what it has written. */
  const assertUser = async (browser: Browser, account: Account | null, message: string): Promise<void> => {
    for (const [name, app] of [...Object.entries(named), ...Object.entries(named).reverse()]) {
      assert.equal(await app.user(browser), account?.name ?? null, `${message}, at ${name}`);
      if (account !== null) await app.call(browser, `keep/${name}`);
    }
  };
  for (const [index, [name, app]] of Object.entries(named).entries()) {
    const other = apps.at(index - 1) as App;
    const [ann, admin] = [await app.register(), await app.register('admin')];
    const [laptop, phone] = [await app.logIn(ann), await app.logIn(ann, remembered)];
    for (const browser of [laptop, phone, site.restarted(phone) ?? phone])
      await assertUser(browser, ann, `a login at ${name} was logged out`);
    assert.equal((await app.list(laptop)).length, 2, `${name} does not list the devices`);

    const desk = await app.logIn(admin);
    await app.call(desk, `impersonate/${ann.name}`);
    await assertUser(desk, ann, `an impersonation at ${name} was logged out`);
    await other.call(desk, 'return');
    await assertUser(desk, admin, `an administrator at ${name} could not return`);
    await site.deleteUser(admin);
    await assertUser(desk, null, `a login at ${name} outlived its deletion`);

    const tablet = await app.logIn(ann);
    await assertUser(tablet, ann, `a third device at ${name} was logged out`);
    assert.equal((await site.keys(ann)).length, DEVICES_MAX, `a login at ${name} escaped the limit`);
    await app.call(tablet, 'others');
    await assertUser(tablet, ann, `ending the other devices at ${name} logged this one out`);
    for (const browser of [laptop, phone]) await assertUser(browser, null, `a device outlived its end at ${name}`);
    const copy = tablet.copy();
    await other.call(tablet, 'logout');
    await assertUser(copy, null, `a login at ${name} outlived its logout`);
  }

  const ann = await (await newOnOld.listening()).register();
  const laptop = await newOnOld.addDevice(ann);
  for (const route of ['list', 'others']) {
    const reply = await newOnOld.send(laptop, route);
    assertError(reply, `/${route} through an old proxy`);
    assert.match(reply.body + newOnOld.log, /upgrade.*prox/i, 'no message says to upgrade the proxies');
  }
  await assertUser(laptop, ann, 'a command that an old proxy lacks logged the user out');
}
