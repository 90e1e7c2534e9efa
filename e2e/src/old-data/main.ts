// npm run prove -- old-data [--releases 0.4.0,0.11.0] [--cases cluster,memory] [--sessions 1000]
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { print } from '../stress-tests/output.ts';
import { openKilledCluster } from './killed-cluster.ts';
import { buildRelease, type Release, releases } from './releases.ts';
import { EXTERNAL_BACKEND, openSingleNode } from './single-node.ts';

const cases: Readonly<Record<string, (release: Release) => Promise<string>>> = {
  cluster: (release) => openKilledCluster(release, false, Number(values.sessions)),
  'encrypted-cluster': (release) => openKilledCluster(release, true, Number(values.sessions)),
  plain: (release) => openSingleNode(release, 'disk', false),
  encrypted: (release) => openSingleNode(release, 'disk', true),
  memory: (release) => openSingleNode(release, 'memory', false),
  external: (release) => openSingleNode(release, EXTERNAL_BACKEND, true),
};

const { values } = parseArgs({
  options: {
    releases: { type: 'string', default: Object.keys(releases).join() },
    cases: { type: 'string', default: Object.keys(cases).join() },
    sessions: { type: 'string', default: '1000' },
  },
});

for (const name of values.releases.split(',')) {
  const release = await buildRelease(name);
  for (const kind of values.cases.split(',')) {
    const open = cases[kind] ?? assert.fail(`the cases are ${Object.keys(cases).join(', ')}`);
    print(`${name}, ${kind}: ${await open(release)}`);
  }
}
print('holds');
