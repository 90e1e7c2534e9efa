/** Compiles the code of the manual's page for ASP.NET Core, and runs it. */
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import { dotnet, install } from '../applications/install.ts';
import { recipe, replaced } from '../applications/recipes.ts';
import { type CookieJar, plainSite, type Site } from '../applications/site.ts';
import { Program } from '../program.ts';

const blocks = {
  program: 'aspnet-program',
  tickets: 'aspnet-tickets',
  session: 'aspnet-session',
  policy: 'aspnet-policy',
  users: 'aspnet-users',
};
export const aspNetBlocks: readonly string[] = Object.values(blocks);
const code = (block: keyof typeof blocks): string => recipe([blocks[block]], 'proxy');
export const policyLine = (): string => code('policy');

/** How much of the page an instance follows. Each includes the one before it. */
type Extent = 'connect' | 'session' | 'users';

/** The SDK sends no telemetry, looks for no updates, and writes only to `directory`. */
const environmentIn = (directory: string) => ({
  HOME: directory,
  PATH: process.env.PATH,
  DOTNET_CLI_TELEMETRY_OPTOUT: 'true',
  DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE: 'true',
  DOTNET_GENERATE_ASPNET_CERTIFICATE: 'false',
  DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: 'true',
  DOTNET_NOLOGO: 'true',
  DOTNET_LTTNG: '0',
  Logging__LogLevel__Default: 'Warning',
});

/** One build serves all instances, whose arguments choose the proxy and the extent. */
export async function build(directory: string, token: string): Promise<void> {
  await install(['dotnet']);
  await cp(fileURLToPath(new URL('programs', import.meta.url)), directory, { recursive: true });
  const start = replaced(code('program'), {
    '"127.0.0.1': 'builder.Configuration["proxy"] + "',
    'var app =': `if (args.Contains("--extent=users")) builder.Services.AddSingleton<ITicketStore, UserTicketStore>();\nvar app =`,
    TOKEN: token,
  });
  const session = `if (args.Contains("--extent=connect")) app.UseSession(); else {\n${code('session')}}`;
  await writeFile(join(directory, 'Program.cs'), `${start}${session}\nShop.Run(app);\n`);
  await writeFile(join(directory, 'TicketStore.cs'), code('tickets'));
  await writeFile(join(directory, 'UserTicketStore.cs'), code('users'));
  const command = [dotnet, 'build', '--disable-build-servers', '--output', 'built'];
  await new Program(command, { cwd: directory, env: environmentIn(directory) }).succeeded();
}

export class Instance extends Program {
  readonly site: Site;
  readonly #origin: string;
  readonly #gates: string;

  static async start(directory: string, proxyHost: string, extent: Extent): Promise<Instance> {
    const [origin = '', gates = ''] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const instance = new Instance(directory, origin, gates, [`--proxy=${proxyHost}`, `--extent=${extent}`]);
    const responds = () => Promise.all([fetch(origin), fetch(gates)]).catch(() => undefined);
    await instance.until(responds, 120_000, 100).catch(async (error: unknown) => {
      await instance.kill();
      throw error;
    });
    return instance;
  }

  private constructor(cwd: string, origin: string, gates: string, args: readonly string[]) {
    super([dotnet, 'built/Shop.dll', `--urls=${origin}`, `--gates=${gates}`, ...args], {
      cwd,
      env: environmentIn(cwd),
    });
    this.site = plainSite(origin);
    this.#origin = origin;
    this.#gates = gates;
  }

  /** Resolves to the status, which may be that of a failure. */
  async get(jar: CookieJar, path: string): Promise<number> {
    return (await jar.fetch(this.#origin + path, { statuses: [200, 500] })).status;
  }

  /** Begins a request, and holds it once it has read its ticket. The result lets it finish, and resolves to its status. */
  async hold(jar: CookieJar, path: string): Promise<() => Promise<number>> {
    const gate = crypto.randomUUID();
    const status = this.get(jar, `${path}?gate=${gate}`);
    // A failure is reported when the request is awaited.
    status.catch(() => {});
    await this.until(async () => (await fetch(`${this.#gates}/waiting/${gate}`)).json(), 30_000);
    return () => fetch(`${this.#gates}/open/${gate}`).then(() => status);
  }
}
