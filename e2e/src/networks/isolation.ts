/** Runs a stress test in network, mount and process namespaces of its own, which reach nothing and end with it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { requires } from '../stress-tests/criteria.ts';

const UNSHARE = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** The test's own addresses. Every host uses the first that it can reach as its name server. */
export const OWN_ADDRESSES = { 4: '10.77.0.254', 6: 'fd77::fe' } as const;

export interface Isolated {
  /** Removed at the end. */
  readonly directory: string;
  /** The built clone whose nodes, command and deployment files are tested. */
  readonly clone: string;
}

/** Starts this program again inside the namespaces, and calls `prove` there. */
export async function isolated(clone: string | undefined, prove: (sandbox: Isolated) => Promise<void>): Promise<never> {
  const directory = process.env.TEST_ISOLATED_DIRECTORY;
  if (directory === undefined || process.pid !== 1) return process.exit(runIsolated());
  // The first process of a namespace ignores a signal that it does not handle.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
  // `ip netns` keeps its names in /run.
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/run']);
  const servers = Object.values(OWN_ADDRESSES).map((address) => `nameserver ${address}\n`);
  const files = { 'resolv.conf': `${servers.join('')}search test\n`, hosts: '127.0.0.1 localhost\n' };
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(directory, name), text);
    execFileSync('mount', ['--bind', join(directory, name), `/etc/${name}`]);
  }
  const own = fileURLToPath(new URL('../../..', import.meta.url));
  await prove({ directory, clone: resolve(process.env.INIT_CWD ?? '.', clone ?? own) });
  console.log('holds');
  return process.exit(0);
}

function runIsolated(): number {
  requires(spawnSync('unshare', [...UNSHARE, 'nft', 'list', 'ruleset']).status === 0, 'root, unshare, ip and nft');
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-networks-'));
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, TEST_ISOLATED_DIRECTORY: directory };
  // These signals end the inner program. This one stays to clean up.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {});
  const { status } = spawnSync('unshare', [...UNSHARE, ...program], { stdio: 'inherit', env });
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  return status ?? 1;
}
