// npm run prove -- compose LAB [--only NAME,...] [--reuse-image]
import { buildClone } from '../containers/images.ts';
import type { Load } from '../containers/load.ts';
import { Report, readOptions } from '../containers/scenarios.ts';
import { clusterScenarios, up } from './cluster.ts';
import { imageScenarios } from './image.ts';
import { Project } from './project.ts';

const known = Object.keys({ ...imageScenarios, ...clusterScenarios });
const { lab, names, mayReuseImage } = await readOptions('compose', known, {});
await lab.enter('docker', '127.0.0.1', () => buildClone(lab, mayReuseImage));
const project = new Project(lab);
const report = new Report();
const run = async (name: string, scenario: () => Promise<string>) =>
  !names.includes(name) || report.run(name, scenario, () => project.describe());
let load: Load | undefined;

async function clear(): Promise<void> {
  await load?.[Symbol.asyncDispose]();
  load = undefined;
  await project.clear();
}

for (const [name, scenario] of Object.entries(imageScenarios)) await run(name, () => scenario(project));
await clear();
for (const [name, scenario] of Object.entries(clusterScenarios)) {
  const isFit = await run(name, async () => {
    load ??= await up(project);
    return scenario(project, load);
  });
  if (!isFit) await clear();
}
await clear();
report.exit();
