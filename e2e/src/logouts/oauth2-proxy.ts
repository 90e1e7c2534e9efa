/** oauth2-proxy saves a session only when it renews the tokens, so its gate is at the identity provider. */
import { freePort } from '../../../test-kit/src/free-port.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { startIdentityProvider } from '../applications/identity-provider.ts';
import { oauth2ProxyCommand, oauth2ProxySite } from '../applications/oauth2-proxy.ts';
import type { Framework } from './framework.ts';
import { plainShop, type Shop } from './shop.ts';

/** A session's age is counted in whole seconds, and must exceed `--cookie-refresh`. */
const REFRESH_DUE_MS = 2_100;
/** The gate of each subject's next refresh. */
const gates = new Map<string, string>();
let issuer = '';

function shop(origin: string): Shop {
  const [site, { get }] = [oauth2ProxySite(origin), plainShop(origin)];
  const read: Shop['read'] = async (jar, gate) => {
    if (gate !== undefined) {
      const { user } = JSON.parse(await get(jar, 'oauth2/userinfo'));
      await sleep(REFRESH_DUE_MS);
      gates.set(user, gate);
    }
    return site.read(jar);
  };
  return { logIn: site.logIn, logOut: site.logOut, read, keep: (jar, _, gate) => read(jar, gate), get };
}

export const oauth2Proxy: Framework = {
  needs: ['oauth2-proxy'],
  policy: 'oauth2-proxy-policy',
  files: { 'recipe.toml': ['oauth2-proxy'] },
  async startService() {
    issuer = `http://127.0.0.1:${await freePort()}`;
    return startIdentityProvider(issuer, async (subject) => {
      const gate = gates.get(subject);
      gates.delete(subject);
      if (gate !== undefined) await fetch(gate).catch(() => {});
    });
  },
  command: (port) => [...oauth2ProxyCommand(`127.0.0.1:${port}`, 3_600, issuer), '--cookie-refresh=1s'],
  shop,
  concurrency: 25,
  loses: ['slow write', 'slow read'],
  lacks: ['cart', 'flash'],
};
