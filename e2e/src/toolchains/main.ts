/** Uses the packed file with the tools of Node.js projects. Arguments select the cases. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pack } from '../adoption/install-methods.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { bundlers } from './bundlers.ts';
import { frameworks } from './frameworks.ts';
import { Project } from './project.ts';
import { runtimes } from './runtimes.ts';
import { staticChecks } from './static-checks.ts';

const toolchains = { ...staticChecks, ...bundlers, ...frameworks, ...runtimes };
const known = Object.keys(toolchains);
const selected = process.argv.length > 2 ? process.argv.slice(2) : known;
for (const name of selected) assert.ok(known.includes(name), `unknown case ${name}: choose from ${known.join(', ')}`);

await using cluster = await ClusterProcess.start(selected.includes('bun') ? 3 : 1);
const packed = await pack(cluster.directory);
for (const [name, toolchain] of Object.entries(toolchains).filter(([name]) => selected.includes(name))) {
  const startMs = performance.now();
  const project = new Project(join(cluster.directory, name), packed, cluster);
  try {
    await project.install(toolchain.packages);
    await toolchain.check(project);
    print(`${name}: passed in ${seconds(performance.now() - startMs)}`);
  } catch (error) {
    print(`${name}: FAILED: ${error instanceof Error ? error.stack : error}`);
    process.exitCode = 1;
  }
}
