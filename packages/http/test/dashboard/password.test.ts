import { describeInBrowser } from '../../../../e2e/src/browser.ts';
import { authenticatorOf } from '../../../../test-kit/src/authenticators.ts';
import { HttpListener } from '../../src/http-listener.ts';
import { startingNode } from '../starting-node.ts';

describeInBrowser('the dashboard, from another machine', (browser) => {
  it('has the browser ask for a password, which is the token of the cluster', async () => {
    const token = 'a tökén of the cluster';
    const listener = await HttpListener.open(
      { listen: '127.0.0.1:0' },
      { ...startingNode, authenticator: authenticatorOf(Buffer.from(token)) },
    );
    const httpCredentials = { username: 'anybody', password: token };
    // What a proxy on this machine passes on comes from another one.
    const context = await browser().newContext({
      httpCredentials,
      extraHTTPHeaders: { 'x-forwarded-for': '192.0.2.1' },
    });
    try {
      const page = await context.newPage();
      await page.goto(`http://${listener?.address}/`);
      await page.getByRole('heading', { name: 'This node is starting' }).waitFor({ timeout: 10_000 });
    } finally {
      await context.close();
      await listener?.close();
    }
  });
});
