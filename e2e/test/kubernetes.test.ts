/** The manifests in deploy/kubernetes. The stress test `kubernetes` runs them. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import { parseAllDocuments } from 'yaml';

const root = fileURLToPath(new URL('../../', import.meta.url));
const documents = parseAllDocuments(await readFile(join(root, 'deploy', 'kubernetes', 'holdfast.yaml'), 'utf8'));
const manifests: { kind: string }[] = documents.map((document) => document.toJS());

describe('deploy/kubernetes', function () {
  this.timeout(600_000);

  it('has every field that it names, with a value of its type', async () => {
    assert.deepEqual(
      documents.flatMap(({ errors }) => errors),
      [],
    );
    const types: Record<string, string> = {
      Service: 'core/v1',
      StatefulSet: 'apps/v1',
      PodDisruptionBudget: 'policy/v1',
    };
    const lines = manifests.map((manifest, index) => {
      const type = `import('kubernetes-types/${types[manifest.kind]}').${manifest.kind}`;
      // `kubectl apply` takes null as the removal of a field, whose name must exist all the same.
      const literal = JSON.stringify(manifest).replaceAll('":null', '":undefined');
      return `export const manifest${index}: ${type} = ${literal};`;
    });
    assert.equal(lines.length, 4);
    // Within the clone, where the types are found.
    const directory = join(root, 'e2e', 'dist', 'manifests');
    await mkdir(directory, { recursive: true });
    try {
      const program = join(directory, 'manifests.ts');
      await writeFile(program, lines.join('\n'));
      const words = ['--ignoreConfig', '--noEmit', '--strict', '--module', 'esnext', '--moduleResolution', 'bundler'];
      await promisify(execFile)(join(root, 'node_modules', '.bin', 'tsc'), [...words, '--types', '', program]).catch(
        ({ stdout }) => assert.fail(stdout),
      );
    } finally {
      await rm(directory, { recursive: true });
    }
  });

  it('keeps voters on different hosts, and pods with low disks in the Service', () => {
    const pod = (manifests.find(({ kind }) => kind === 'StatefulSet') as StatefulSet).spec?.template.spec;
    const labelSelector = { matchLabels: { 'app.kubernetes.io/name': 'holdfast' } };
    const required = [{ topologyKey: 'kubernetes.io/hostname', labelSelector }];
    assert.deepEqual(pod?.affinity, { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } });
    assert.equal(pod?.containers[0]?.readinessProbe?.httpGet?.path, '/readyz?probe=read&voter');
  });
});
