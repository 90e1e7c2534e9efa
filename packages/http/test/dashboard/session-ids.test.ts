import assert from 'node:assert/strict';
import { describeInBrowser } from '../../../../e2e/src/browser.ts';
import { useHttpNode } from '../http-node.ts';

describeInBrowser('the dashboard of a real node', (browser) => {
  const http = useHttpNode();

  it('requests no URL that holds a session ID, a filter or a cursor', async () => {
    const client = http.node.client();
    const id = 'secret/é ?&#+%';
    await Promise.all(Array.from({ length: 60 }, (_, i) => client.store(`secret-${i}`, i, { user: 'ann' })));
    await client.store(id, { cart: 'a blue teapot' });
    await using page = await browser().newPage();
    const urls = new Set<string>();
    page.on('request', (request) => urls.add(request.url().split(http.address)[1]?.split('#')[0] ?? '/'));
    const open = (address: string) => page.goto(`http://${http.address}/#/${address}`);
    const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const confirm = async (name: RegExp) => {
      const deletion = page.waitForResponse((response) => response.request().method() === 'DELETE');
      await page.locator('dialog').getByRole('button', { name }).click();
      await deletion;
    };

    await open('sessions?prefix=secret-');
    await click('Show more');
    await page
      .getByRole('link', { name: /^secret-/ })
      .nth(59)
      .waitFor();

    const stream = page.waitForResponse(/v1\/events/);
    await open(`events?${new URLSearchParams({ prefix: id })}`);
    await stream;
    await client.patch(id, { set: { seen: true } });
    await page.getByRole('link', { name: id }).click();
    await click('Show data');
    await page.getByText('a blue teapot').waitFor();
    await click('Delete this session');
    await confirm(/^Delete/);
    await page.waitForURL(/#\/sessions$/);
    assert.deepEqual([await client.get(id), await client.count()], [undefined, 60]);

    await open('sessions/secret-1');
    await page.getByRole('link', { name: 'ann' }).click();
    await click('Log out everywhere');
    await confirm(/^Log out/);
    assert.equal(await client.count(), 0);

    assert.ok(urls.has('/v1/sessions/-?queryInHeader'));
    for (const url of urls)
      assert.match(
        url,
        /^\/(v1\/(cluster(\/stream)?|events|devices(\/history)?|sessions(\/-(\/metadata|\/members)?)?)(\?queryInHeader)?)?$/,
      );
  });
});
