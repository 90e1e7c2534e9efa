import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { faultKinds, isPreset, timedFaultKinds, workloadKinds } from '../src/faults/kinds.ts';
import { profileOf } from '../src/faults/profile.ts';

/** The texts of the files in a directory, by their paths in it. */
function readAll(path: string, extension: string): Map<string, string> {
  const directory = new URL(path, import.meta.url);
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((file) =>
    file.endsWith(extension),
  );
  return new Map(files.map((file) => [file, readFileSync(new URL(file, directory), 'utf8')]));
}

const pages = readAll('../../../docs/', '.md');
const sources = readAll('../src/', '.ts');
const workloads = ['mix', 'model', 'late-writes', 'proxies', 'redis', 'slow-nodes', 'stores', 'workload/'];
/** How a workload opens each route. */
const routeCalls: Readonly<Record<string, RegExp>> = {
  native: /new (Client|ClientProcess|WorkloadClient)\(/,
  HTTP: /Requester\(/,
  Redis: /connectRedis\(|simulatedTarget\(/,
  proxy: /proxies\.route\(|new ProxyMachine\(|simulatedTarget\(/,
};

const captures = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, first = '']) => first);
const sourceOf = (paths: readonly string[]): string =>
  [...sources].flatMap(([file, text]) => (paths.some((path) => file.startsWith(path)) ? text : [])).join('\n');
const sectionIn = (text: string, heading: string): string =>
  text.split(`\n## ${heading}\n`)[1]?.split('\n## ')[0] ?? '';
const sectionOf = (page: string, heading: string): string => sectionIn(pages.get(page) ?? '', heading);

const table = readFileSync(new URL('../guarantees.md', import.meta.url), 'utf8');
const rows = captures(table, /^\| (\[.*) \|$/gm).map((line) => {
  const [guarantee = '', operations = '', routes = '', clients = '', checks = ''] = line.split(/ +\| /);
  return {
    guarantee,
    operations: captures(operations, /`(.+?)`/g),
    routes: routes.split(', '),
    clients: sourceOf(captures(clients, /`(.+?)`/g)),
    checks: checks.trim().split('; '),
  };
});

describe('the table of guarantees', () => {
  it('has a row for each section on guarantees in the manual', () => {
    const concepts = captures(sectionOf('concepts.md', 'Guarantees'), /^### (.+)/gm);
    assert.ok(concepts.includes('Durability'));
    const others = [...pages.keys()].filter((page) => page !== 'concepts.md' && sectionOf(page, 'Guarantees') !== '');
    const links = [
      ...concepts.map((heading) => `concepts.md#${heading.toLowerCase().replaceAll(' ', '-')}`),
      ...others.map((page) => `${page}#guarantees`),
    ];
    assert.deepEqual(
      links.filter((link) => !table.includes(`(../../docs/${link})`)),
      [],
    );
  });

  it('names only operations and routes that the clients of the row use', () => {
    for (const { guarantee, operations, routes, clients } of rows) {
      for (const name of operations) assert.ok(new RegExp(`\\b${name}\\b`, 'i').test(clients), `${guarantee}: ${name}`);
      for (const route of routes) assert.ok(routeCalls[route]?.test(clients), `${guarantee}: ${route}`);
    }
  });

  it('names only checks that exist, and every check of a workload', () => {
    const listed = rows.flatMap(({ checks }) => checks);
    const all = sourceOf([...workloads, 'invariants']);
    assert.deepEqual(
      listed.filter((name) => !all.includes(`'${name}'`)),
      [],
    );
    const thrown = captures(sourceOf(workloads), /(?:Violation\(\s*|invariant = )'(.+?)'/g);
    // This one reports an exception in a workload.
    assert.deepEqual(
      thrown.filter((name) => !listed.includes(name)),
      ['clients understand their answers'],
    );
  });
});

describe('default seeds', () => {
  it('run every workload under every fault that has no phase of its own', () => {
    const faults = faultKinds.filter((kind) => ![...timedFaultKinds, 'idle'].includes(kind));
    const missing = new Map<string, Set<string>>(
      workloadKinds.map((kind) => [isPreset(kind) ? 'mix' : kind, new Set(faults)]),
    );
    const pairs = (): string[] => [...missing].flatMap(([kind, left]) => [...left].map((fault) => `${kind} ${fault}`));
    for (let seed = 1; seed <= 30_000 && pairs().length > 0; seed += 1) {
      const profile = profileOf(seed);
      for (const kind of ['mix', profile.workload, ...profile.companions])
        for (const fault of profile.faults) missing.get(kind)?.delete(fault);
    }
    assert.deepEqual(pairs(), []);
  });
});
