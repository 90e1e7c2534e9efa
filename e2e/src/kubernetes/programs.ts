/** Installs what the Kubernetes tests need in a cache directory. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { clone } from '../containers/page.ts';
import { Program } from '../program.ts';
import { print } from '../stress-tests/output.ts';

const cache = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'holdfast');
const PACKAGES = {
  helm: { last: 'helm', names: ['kubernetes-helm=4.2'] },
  kubernetes: { last: 'kubectl', names: ['kubernetes-client=1.34'] },
  rclone: { last: 'rclone', names: ['rclone'] },
};

export const chart = join(clone, 'deploy/helm/holdfast');
export const rclone = join(cache, 'rclone/bin/rclone');
/** Finds the installed programs, and this clone's `holdfast`. */
export const PATH = `${cache}/helm/bin:${cache}/kubernetes/bin:${clone}node_modules/.bin:${process.env.PATH}`;

export async function install(): Promise<void> {
  for (const [folder, { last, names }] of Object.entries(PACKAGES)) {
    if (existsSync(join(cache, folder, 'bin', last))) continue;
    print(`installing ${names.join(', ')}`);
    const create = ['micromamba', 'create', '--yes', '--prefix', join(cache, folder)];
    await new Program([...create, '--override-channels', '--channel', 'conda-forge', ...names]).succeeded();
  }
}
