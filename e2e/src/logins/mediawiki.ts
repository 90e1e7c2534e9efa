import assert from 'node:assert/strict';
import { appendFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../../bench/src/free-port.ts';
import { Program } from '../program.ts';
import type { CookieJar, Site } from './user.ts';

/** Where Debian installs it. */
export const mediaWikiRoot = '/usr/share/mediawiki';
const account = { username: 'Reader', password: 'a password for the test' };

/** Creates a wiki on SQLite, and returns the path of its `LocalSettings.php`. */
export async function installMediaWiki(parent: string, sessionSettings: string): Promise<string> {
  const directory = join(parent, 'mediawiki');
  await mkdir(directory);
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
$wgDebugLogGroups = [];`;
  await appendFile(file, `\n${isolation}\n${sessionSettings}`);
  return file;
}

/** One PHP worker of a wiki. It serves one request at a time, so each user gets one. */
export class MediaWiki extends Program implements Site {
  readonly pauseMs = 700;
  readonly #origin: string;

  static async start(settingsFile: string): Promise<MediaWiki> {
    const wiki = new MediaWiki(`127.0.0.1:${await freePort()}`, settingsFile);
    await wiki.printed(/started/, 60_000);
    return wiki;
  }

  private constructor(address: string, settingsFile: string) {
    super(['php', '-S', address, '-t', mediaWikiRoot], {
      env: { PATH: process.env.PATH, MW_CONFIG_FILE: settingsFile },
    });
    this.#origin = `http://${address}`;
  }

  /** Without "Keep me logged in", whose cookie would hide a lost session. */
  async logIn(jar: CookieJar): Promise<void> {
    const api = `${this.#origin}/api.php?format=json`;
    const tokens = await (await jar.fetch(`${api}&action=query&meta=tokens&type=login`)).text();
    const { logintoken } = JSON.parse(tokens).query.tokens;
    const form = { action: 'clientlogin', loginreturnurl: this.#origin, logintoken, ...account };
    assert.match(await (await jar.fetch(api, form)).text(), /"status":"PASS"/);
  }

  /** With the simplest skin, which saves CPU. */
  async isLoggedIn(jar: CookieJar): Promise<boolean> {
    const response = await jar.fetch(`${this.#origin}/index.php?title=Special:BlankPage&useskin=apioutput`);
    const page = await response.text();
    assert.equal(response.status, 200, `a page returned ${response.status}`);
    return page.includes(`"wgUserName":"${account.username}"`);
  }
}
