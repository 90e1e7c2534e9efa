import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Program } from '../program.ts';
import type { CookieJar, Site } from './site.ts';

/** Where Debian installs it. */
export const mediaWikiRoot = '/usr/share/mediawiki';
const account = { username: 'Reader', password: 'a password for the test' };

/** Creates a wiki on SQLite, whose `LocalSettings.php` includes the recipe. */
export async function installMediaWiki(directory: string): Promise<void> {
  const file = join(directory, 'LocalSettings.php');
  const options = {
    confpath: directory,
    dbtype: 'sqlite',
    dbpath: directory,
    server: 'http://127.0.0.1',
    scriptpath: '',
  };
  const flags = Object.entries({ ...options, pass: account.password }).map(([name, value]) => `--${name}=${value}`);
  const install = ['php', join(mediaWikiRoot, 'maintenance/install.php'), ...flags, 'Test', account.username];
  await new Program(install, { env: { PATH: process.env.PATH, MW_CONFIG_FILE: file } }).succeeded();
  // It must contact no other server, and write only to its directory.
  const isolation = `$wgPingback = $wgEnableEmail = $wgUseInstantCommons = false;
$wgJobRunRate = 0;
$wgCacheDirectory = __DIR__;
$wgDBerrorLog = false;
$wgDebugLogGroups = $wgPasswordAttemptThrottle = [];`;
  await appendFile(file, `\n${isolation}\nrequire __DIR__ . '/recipe.php';`);
}

export function mediaWikiSite(origin: string): Site {
  const api = async (jar: CookieJar, form: Readonly<Record<string, string>>) => {
    const { body } = await jar.fetch(`${origin}/api.php?format=json`, { form });
    assert.doesNotMatch(body, /^{"error"/);
    return JSON.parse(body);
  };
  const tokens = async (jar: CookieJar, type: string) =>
    (await api(jar, { action: 'query', meta: 'tokens', type })).query.tokens;
  return {
    // Without "Keep me logged in", whose cookie would hide a lost session.
    async logIn(jar) {
      const form = { action: 'clientlogin', loginreturnurl: origin, ...(await tokens(jar, 'login')), ...account };
      assert.equal((await api(jar, form)).clientlogin.status, 'PASS');
      // The first token adds its secret to the session. At the logout, a concurrent save could overwrite that.
      await tokens(jar, 'csrf');
    },
    // With the simplest skin, which saves CPU.
    async read(jar) {
      const { body } = await jar.fetch(`${origin}/index.php?title=Special:BlankPage&useskin=apioutput`);
      return { user: body.includes(`"wgUserName":"${account.username}"`) ? account.username : null };
    },
    logOut: async (jar) => api(jar, { action: 'logout', token: (await tokens(jar, 'csrf')).csrftoken }),
  };
}
