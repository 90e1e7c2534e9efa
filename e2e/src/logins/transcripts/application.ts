/** Plays the events of one application, from its line `application` on. The README beside the transcripts lists them. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { failing, handshakeCommands, type Replacement, type Tap, unknown } from '../tap.ts';
import type { Call, Driver, ListedDevice, Reply, Session } from './driver.ts';
import { Notation } from './notation.ts';

/** What the applications of all transcripts share. */
export interface Stage {
  readonly driver: Driver;
  readonly tap: Tap;
  /** Leads through the tap. */
  readonly url: string;
  /** Bypasses the tap. */
  readonly redis: Redis;
}

interface Browser {
  session: Session;
  agent: string;
  address: string;
}

const SESSION_TTL_S = 3_600;
const TRANSITION_DAYS = 14;
const accounts = ['ann', 'bob', 'admin', '42'];
const emptySession: Session = { user: null, state: null };

const settingsOf = (words: readonly string[]): Record<string, string | undefined> =>
  Object.fromEntries(words.map((word) => word.split('=')));
const numberOf = (word: string | undefined): number | null => (word === undefined ? null : Number(word));
const bytesOf = (text: string): string =>
  text.replaceAll(/%(..)/g, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)));

export class Application {
  /** The message of the last event's error, which a transcript does not show. */
  message = '';
  readonly #stage: Stage;
  readonly #prefix = `shop${randomUUID().slice(0, 8)}:`;
  readonly #users: readonly string[];
  readonly #notation: Notation;
  readonly #browsers = new Map<string, Browser>();
  /** The browser whose request is running. */
  #browser: Browser | undefined;
  #fault: { readonly command: string; readonly replacement: Replacement } | undefined;
  #keys: string[] = [];
  #shown = { user: '', records: 'records: none' };

  static async start(stage: Stage, words: readonly string[]): Promise<Application> {
    const { limit, lifetime, addresses, tenant = null } = settingsOf(words);
    const application = new Application(stage, tenant);
    const numbers = { limit: numberOf(limit), lifetime: numberOf(lifetime) };
    const settings = { url: stage.url, prefix: application.#prefix, addresses: addresses !== 'off', tenant };
    const { error } = await stage.driver.send(['configure', { ...settings, ...numbers }]);
    assert.ok(!error, error?.message);
    return application;
  }

  private constructor(stage: Stage, tenant: string | null) {
    this.#stage = stage;
    this.#users = tenant === null ? accounts : [...accounts, ...accounts.map((name) => `${tenant}:${name}`)];
    this.#notation = new Notation(this.#prefix, this.#users);
  }

  /** Resolves to the lines that follow the event. */
  async play([name = '', ...words]: readonly string[]): Promise<string[]> {
    if (name === 'quietly') return this.#playQuietly(words.join(' ').split(', '));
    this.message = '';
    const lines = (await this.#arrange(name, words)) ? [] : await this.#call(this.#callOf(name, words));
    return [...lines, ...this.#ifChanged('records', await this.#records())];
  }

  async #playQuietly(events: readonly string[]): Promise<string[]> {
    const before = this.#shown.records;
    for (const event of events) await this.play(event.split(' '));
    return this.#shown.records === before ? [] : [this.#shown.records];
  }

  /** Plays an event in which the core has no part. Resolves to false for any other. */
  async #arrange(name: string, [first = '', ...rest]: readonly string[]): Promise<boolean> {
    const [second = ''] = rest;
    switch (name) {
      case 'server':
        await this.#stage.redis.call(first, ...rest.map((word) => this.#notation.argumentOf(word)));
        return true;
      case 'copy':
        this.#browserOf(second).session = this.#browserOf(first).session;
        return true;
      case 'old-session':
        this.#browserOf(first).session = { user: second, state: null };
        return true;
      case 'age': {
        const browser = this.#browserOf(first);
        const { result } = await this.#stage.driver.send(['aged', browser.session.state, Number(second)]);
        browser.session = { ...browser.session, state: result ?? assert.fail('the driver returned no state') };
        return true;
      }
      case 'lose':
        this.#stage.tap.loseReply(first, rest.join(' '));
        return true;
      case 'fail':
      case 'unknown':
        this.#fault = { command: first, replacement: name === 'fail' ? failing : unknown };
        return true;
      default:
        return false;
    }
  }

  #callOf(name: string, words: readonly string[]): Call {
    const [first = '', ...rest] = words;
    if (name === 'request') {
      const browser = this.#browserOf(first);
      const { agent, repeat = 1, address = browser.address } = settingsOf(rest);
      if (agent !== undefined) browser.agent = bytesOf(agent).repeat(Number(repeat));
      browser.address = address;
      [this.#browser, this.#shown.user] = [browser, ''];
      return ['request', browser.session, browser.agent, address, SESSION_TTL_S];
    }
    const user = /^[\d.]+$/.test(first) ? Number(first) : first;
    const calls: Record<string, Call> = {
      login: ['logIn', user, true],
      switch: ['logIn', user, false],
      machine: ['markAsMachine'],
      logout: ['logOut'],
      'logout-and-in': ['logOutAndIn'],
      confirm: ['confirm'],
      lengthen: ['lengthen', Number(first)],
      devices: ['devices'],
      'devices-of': ['devicesOf', first],
      'end-device': ['endDevice', this.#notation.idOf(first) ?? first],
      'end-others': ['endOthers'],
      'end-all': ['endAll', first],
      transition: ['transition', words, TRANSITION_DAYS],
    };
    return calls[name] ?? assert.fail(`there is no event ${name}`);
  }

  async #call(call: Call): Promise<string[]> {
    const { driver, tap } = this.#stage;
    const fault = this.#fault;
    this.#fault = undefined;
    using watch = tap.watch(([name = '']) => !handshakeCommands.includes(name));
    using _ = tap.watch(([name]) => name === fault?.command, fault?.replacement);
    const reply = await driver.send(call);
    this.message = reply.error?.message ?? '';
    const commands = this.#notation.commands(watch.commands, this.#keys);
    return [...commands, ...this.#outcome(call, reply), ...this.#user(call, reply)];
  }

  #outcome([name]: Call, { result, error, log }: Reply): string[] {
    assert.ok(!log.includes(this.#prefix), `the log contains a key: ${log}`);
    if (error?.isRefusal) return ['refused'];
    if (error) return [/upgrade.*prox/i.test(error.message) ? 'error: upgrade the proxy' : 'error'];
    if (name === 'request') return /refus/i.test(log) ? ['log: refused'] : [];
    if (Array.isArray(result)) return result.map((device: ListedDevice) => this.#notation.device(device));
    return name.startsWith('end') || name === 'transition' ? [`result: ${result}`] : [];
  }

  #user([name]: Call, { error, session }: Reply): string[] {
    if (this.#browser === undefined || ['devicesOf', 'endAll', 'transition'].includes(name)) return [];
    if (!error || error.isRefusal) this.#browser.session = session;
    // No framework saves the session of a failed request. Its user is specified only after a failed check or login.
    else if (name === 'request' || name === 'logIn') this.#shown.user = '';
    else return [];
    return this.#ifChanged('user', this.#notation.user(session));
  }

  async #records(): Promise<string> {
    const { redis } = this.#stage;
    const recordsOf = async (user: string) => {
      const rows = await redis.call('SESSION.LIST', user, 'PREFIX', this.#prefix, 'WITHSTATE');
      const recordOf = async ([key, , , state]: [string, number, number, string | null]) => ({
        key,
        text: this.#notation.record(key, user, state, await redis.pttl(key)),
      });
      return Promise.all((rows as Parameters<typeof recordOf>[0][]).map(recordOf));
    };
    const records = (await Promise.all(this.#users.map(recordsOf))).flat();
    // Lists are ordered by time, so no two records may be created in the same millisecond.
    if (records.length > this.#keys.length) await setTimeout(2);
    this.#keys = records.map(({ key }) => key);
    const texts = records.map(({ text }) => text).sort();
    return `records: ${texts.join(', ') || 'none'}`;
  }

  #ifChanged(what: 'user' | 'records', line: string): string[] {
    if (this.#shown[what] === line) return [];
    this.#shown[what] = line;
    return [line];
  }

  #browserOf(name: string): Browser {
    const browser = this.#browsers.get(name) ?? { session: emptySession, agent: name, address: '' };
    this.#browsers.set(name, browser);
    return browser;
  }
}
