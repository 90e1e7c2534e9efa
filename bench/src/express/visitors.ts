/** Logged-in users of the Express benchmark's application. Each has one request in flight at most. */
import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

const PAGES_PER_CHANGE = 10;

interface Visitor {
  readonly user: string;
  cookie: string;
}

export class Visitors implements Disposable {
  readonly #agent = new Agent({ keepAlive: true });
  readonly #url: string;
  /** Longest idle first. */
  readonly #idle: Visitor[] = [];
  #pages = 0;

  /** @param url of one variant of the application */
  constructor(url: string) {
    this.#url = url;
  }

  async logIn(user: string): Promise<void> {
    const visitor = { user, cookie: '' };
    await this.#get('login', visitor);
    this.#idle.push(visitor);
  }

  /** One page in ten changes its session. */
  readonly openPage = async (): Promise<void> => {
    const visitor = this.#idle.shift();
    if (visitor === undefined) throw new Error('more requests in flight than visitors');
    this.#pages += 1;
    try {
      await this.#get(this.#pages % PAGES_PER_CHANGE === 0 ? 'change' : 'read', visitor);
    } finally {
      this.#idle.push(visitor);
    }
  };

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }

  async #get(action: 'login' | 'read' | 'change', visitor: Visitor): Promise<void> {
    const { user, cookie } = visitor;
    const request = get(`${this.#url}/${action}/${user}`, { agent: this.#agent, headers: { cookie } });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    // express-session withholds the body's last byte until it has saved the session.
    const body = await text(response);
    if (body !== user) throw new Error(`${user} got HTTP ${response.statusCode} with "${body.slice(0, 200)}"`);
    visitor.cookie = response.headers['set-cookie']?.[0]?.split(';')[0] ?? cookie;
  }
}
