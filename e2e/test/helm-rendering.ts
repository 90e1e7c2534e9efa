/** Renders the Helm chart without a cluster. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import { parseAllDocuments } from 'yaml';
import { skip } from '../../test-kit/src/skip.ts';
import { chart, PATH } from '../src/kubernetes/programs.ts';

export const options = { env: { ...process.env, PATH }, encoding: 'utf8' } as const;

export function helm(words: readonly string[], values: object) {
  const input = JSON.stringify({ image: { repository: 'example/holdfast' }, ...values });
  return spawnSync('helm', [...words, chart, '--namespace', 'shop', '--values', '-'], { ...options, input });
}

export function render(values: object, release = 'holdfast') {
  const { status, stdout, stderr } = helm(['template', release], values);
  assert.equal(status, 0, stderr);
  const all = parseAllDocuments(stdout).map((document) => document.toJS());
  const find = (wanted: string) => all.find(({ kind }) => kind === wanted);
  const named = (wanted: string, name: string) =>
    all.find(({ kind, metadata }) => kind === wanted && metadata.name === name);
  const pods = all.flatMap(({ spec }) => spec?.template ?? spec?.jobTemplate?.spec.template ?? []);
  return { all, find, named, pods, text: stdout, pod: (find('StatefulSet') as StatefulSet).spec?.template.spec };
}

export function requireHelm(): void {
  beforeEach(function () {
    if (spawnSync('helm', ['version'], options).status !== 0) skip(this, 'requires helm');
  });
}
