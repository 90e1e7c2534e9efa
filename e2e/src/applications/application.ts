import { mkdtemp, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { Program } from '../program.ts';
import { cache, PATH } from './install.ts';
import { killWorkers } from './kill-workers.ts';
import { movedTo, type Replacements, type Route, recipe, replaced } from './recipes.ts';
import { CookieJar, plainSite, type Site } from './site.ts';
import { lifetimeS, type Stack } from './stacks.ts';

/** An application that answers its first requests with this many errors is misconfigured. */
const startErrorsMax = 20;

interface Setting {
  readonly directory: string;
  readonly replacements: Replacements;
  /** Of a session. */
  readonly lifetimeS?: number;
  /** By default the application yields to the store, whose CPU time it would not share in production. */
  readonly niceness?: number;
  /** The address of the application's proxy, if it is not the recipe's. */
  readonly proxyHost?: string;
}

/** A stack in a process of its own, configured by its recipe. */
export class Application extends Program {
  readonly origin: string;
  readonly site: Site;

  static async start(stack: Stack, route: Route, setting: Setting, port?: number, heldUrl = ''): Promise<Application> {
    const directory = await mkdtemp(join(setting.directory, 'application-'));
    const { proxyHost = '127.0.0.1' } = setting;
    const moves = proxyHost === '127.0.0.1' ? {} : movedTo(proxyHost);
    const code = replaced(recipe(stack.blocks, route), { ...moves, ...stack.replacements, ...setting.replacements });
    await writeFile(join(directory, stack.file), stack.file.endsWith('.php') ? `<?php\n${code}` : code);
    await symlink(join(cache, 'node_modules'), join(directory, 'node_modules'));
    await stack.prepare?.(directory, route);
    const application = new Application(stack, directory, port ?? (await freePort()), heldUrl, setting);
    let errors = 0;
    const isReady = () =>
      application.site.read(new CookieJar()).catch(async (error: unknown) => {
        // `fetch` throws a TypeError while nothing listens.
        if (error instanceof TypeError || ++errors < startErrorsMax) return undefined;
        await application.kill();
        throw new Error(`${error}\n${application.output.slice(-2_000)}`);
      });
    await application.until(isReady, 300_000, 500);
    return application;
  }

  /** Starts one instance for each of the deployment's proxies, as if each pair had a host of its own. */
  static startAll(
    stack: Stack,
    route: Route,
    { frontHosts, ...setting }: Setting & { readonly frontHosts: readonly string[] },
    ports: readonly number[] = [],
    heldUrl = '',
  ): Promise<Application[]> {
    const start = (proxyHost: string, at: number) =>
      Application.start(stack, route, { ...setting, proxyHost }, ports[at], heldUrl);
    return Promise.all(frontHosts.slice(0, stack.isSingleInstance ? 1 : undefined).map(start));
  }

  private constructor(stack: Stack, cwd: string, port: number, heldUrl: string, setting: Setting) {
    super(['nice', '-n', `${setting.niceness ?? 10}`, ...stack.command(port)], {
      cwd,
      env: { PATH, PORT: `${port}`, LIFETIME_S: `${setting.lifetimeS ?? lifetimeS}`, HELD_URL: heldUrl },
    });
    this.origin = `http://127.0.0.1:${port}`;
    this.site = (stack.site ?? plainSite)(this.origin);
  }

  override async kill(): Promise<void> {
    if (!this.hasEnded) killWorkers(this.pid);
    await super.kill();
  }
}
