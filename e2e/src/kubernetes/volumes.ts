/** Provisions local volumes. Unlike the host paths that kind provisions, they get their pod's `fsGroup` from the kubelet. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import type { Lab } from '../containers/lab.ts';
import { type Api, type Stored, unlessExists } from './api.ts';

const storageClass = {
  metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: 'example.test/local',
  volumeBindingMode: 'WaitForFirstConsumer',
  allowVolumeExpansion: true,
};

/** Relative to the lab. */
export function volumeOf({ metadata }: Stored<PersistentVolumeClaim>): string {
  return `volumes/${metadata.uid}`;
}

async function provision(lab: Lab, api: Api, claim: Stored<PersistentVolumeClaim>): Promise<void> {
  const { namespace, name, uid, annotations } = claim.metadata;
  const { volumeName, accessModes, resources } = claim.spec ?? {};
  const host = annotations?.['volume.kubernetes.io/selected-node'];
  if (host === undefined || volumeName !== undefined) return;
  // Like a new ext4 disk, it belongs to root and has a lost+found.
  await mkdir(join(lab.directory, volumeOf(claim)), { recursive: true, mode: 0o755 });
  await mkdir(join(lab.directory, volumeOf(claim), 'lost+found'), { recursive: true, mode: 0o700 });
  const hosts = accessModes?.includes('ReadWriteMany') ? { operator: 'Exists' } : { operator: 'In', values: [host] };
  const spec = {
    capacity: resources?.requests,
    accessModes,
    storageClassName: storageClass.metadata.name,
    claimRef: { namespace, name, uid },
    local: { path: `/lab/${volumeOf(claim)}` },
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', ...hosts }] }] },
    },
  };
  await api.send('POST', '/api/v1/persistentvolumes', { metadata: { name: uid }, spec }).catch(unlessExists);
}

/** Continues for as long as the process runs. */
export async function provisionVolumes(lab: Lab, api: Api): Promise<void> {
  await api.send('POST', '/apis/storage.k8s.io/v1/storageclasses', storageClass).catch(unlessExists);
  void api.watch<PersistentVolumeClaim>('/api/v1/persistentvolumeclaims', (claim) => void provision(lab, api, claim));
}
