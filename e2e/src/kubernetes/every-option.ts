import { parse } from 'yaml';
import { block } from './page.ts';

/** Values that turn on every part of the chart. */
export const EVERY_OPTION = {
  image: { repository: 'example/holdfast', pullPolicy: 'Always' },
  imagePullSecrets: [{ name: 'registry' }],
  persistence: { size: '1Gi', storageClass: 'local' },
  tls: { enabled: true, existingSecret: 'certificate' },
  encryption: { enabled: true },
  backup: { enabled: true, existingClaim: 'holdfast-backups', every: '30m', keep: 2 },
  ...parse(block('Metrics and alerts')),
  networkPolicy: { enabled: true, httpClients: [{ namespaceSelector: { matchLabels: { team: 'monitoring' } } }] },
  podSecurityContext: { runAsUser: 2000, runAsGroup: 2000, fsGroup: 2000 },
  podAntiAffinity: 'preferred',
  nodeSelector: { disk: 'local' },
  tolerations: [{ key: 'sessions', operator: 'Exists' }],
  priorityClassName: 'system-cluster-critical',
  podAnnotations: { restarted: 'never' },
  extraEnv: [{ name: 'HOLDFAST_LOG_LEVEL', value: 'info' }],
};
