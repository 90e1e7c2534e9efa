/** Stands in for cluster DNS and kube-proxy: hosts files that follow the real EndpointSlices. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.js';
import type { Api, Stored } from './api.ts';

/** Files are mounted, so they are overwritten in place. A constant length keeps readers from seeing an empty one. */
const FILE_BYTES = 16_384;

export class Names {
  readonly #slices = new Map<string, Stored<EndpointSlice>>();
  /** The namespace whose short names each file resolves. The test's own file has only full names. */
  readonly #files = new Map([['/etc/hosts', '']]);
  readonly #directory: string;

  constructor(api: Api, directory: string) {
    this.#directory = directory;
    void api.watch<EndpointSlice>('/apis/discovery.k8s.io/v1/endpointslices', (slice, isDeleted) => {
      if (isDeleted) this.#slices.delete(slice.metadata.uid);
      else this.#slices.set(slice.metadata.uid, slice);
      this.#write();
    });
  }

  hostsFile(namespace: string): string {
    const path = join(this.#directory, `${namespace}.hosts`);
    if (!existsSync(path)) {
      writeFileSync(path, '');
      this.#files.set(path, namespace);
      this.#write();
    }
    return path;
  }

  #write(): void {
    for (const [path, own] of this.#files) {
      const lines = [...this.#slices.values()].flatMap((slice) => linesOf(slice, own));
      writeFileSync(path, `${['127.0.0.1 localhost', ...lines, '#'].join('\n').padEnd(FILE_BYTES)}\n`, { flag: 'r+' });
    }
  }
}

/** The name of a Service leads straight to its ready pods. */
function linesOf({ metadata, endpoints }: Stored<EndpointSlice>, own: string): string[] {
  const { namespace, labels } = metadata;
  const service = labels?.['kubernetes.io/service-name'];
  const suffixes = ['', '.svc', '.svc.cluster.local'].map((end) => `.${namespace}${end}`);
  if (namespace === own) suffixes.push('');
  return (endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready)
    .flatMap(({ addresses, hostname }) =>
      (hostname ? [`${hostname}.${service}`, service] : [service]).map(
        (name) => `${addresses[0]} ${suffixes.map((suffix) => name + suffix).join(' ')}`,
      ),
    );
}
