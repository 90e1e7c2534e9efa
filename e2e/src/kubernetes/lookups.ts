/** Renders the chart against a mock API server, so that its `lookup` calls find something. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { runProgram } from '../program.ts';
import { chart, PATH } from './programs.ts';

const KINDS = {
  v1: ['Service', 'Secret', 'PersistentVolumeClaim'],
  'apps/v1': ['StatefulSet'],
  'policy/v1': ['PodDisruptionBudget'],
};
const metadata = {
  labels: { 'app.kubernetes.io/managed-by': 'Helm' },
  annotations: { 'meta.helm.sh/release-name': 'holdfast', 'meta.helm.sh/release-namespace': 'shop' },
};

/**
 * @param objects the fields of each object that exists, by `RESOURCE/NAME`
 * @returns Helm's error, which is empty if it accepts the values
 */
export async function refusalOf(values: string, objects: readonly (readonly [string, object])[]): Promise<string> {
  const groups = ['apps', 'policy'].map((name) => ({
    name,
    versions: [{ groupVersion: `${name}/v1`, version: 'v1' }],
  }));
  const replies = new Map<string, object>([
    ['/version', { major: '1', minor: '34', gitVersion: 'v1.34.0' }],
    ['/api', { versions: ['v1'] }],
    ['/apis', { groups }],
  ]);
  for (const [apiVersion, kinds] of Object.entries(KINDS)) {
    const base = `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}`;
    const resources = kinds.map((kind) => ({ kind, name: `${kind.toLowerCase()}s`, namespaced: true }));
    replies.set(base, { groupVersion: apiVersion, resources });
    for (const [path, fields] of objects) {
      const kind = resources.find(({ name }) => path.startsWith(`${name}/`))?.kind;
      if (kind !== undefined) replies.set(`${base}/namespaces/shop/${path}`, { apiVersion, kind, metadata, ...fields });
    }
  }
  const server = createServer(({ url = '' }, response) => {
    const reply = replies.get(url.replace(/\?.*/, ''));
    response.writeHead(reply === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(reply));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await using home = await temporaryDirectory();
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const command = 'helm template holdfast --namespace shop --dry-run=server --disable-openapi-validation'.split(' ');
    const words = [chart, '--kube-apiserver', address, '--set', `image.repository=example/holdfast,${values}`];
    const env = { PATH, HOME: home.path, KUBECONFIG: '/dev/null' };
    const { code, stderr } = await runProgram([...command, ...words], { env });
    return code === 0 ? '' : stderr;
  } finally {
    server.close();
  }
}
