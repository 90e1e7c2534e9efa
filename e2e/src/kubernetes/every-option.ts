import { parse } from 'yaml';
import { block } from '../containers/page.ts';

const istio = parse(block('Istio'));

/** Values that turn on every part of the chart. */
export const EVERY_OPTION = {
  image: { repository: 'example/holdfast', pullPolicy: 'Always' },
  imagePullSecrets: [{ name: 'registry' }],
  persistence: { size: '1Gi', storageClass: 'local' },
  tls: { enabled: true, existingSecret: 'certificate' },
  encryption: { enabled: true },
  backup: { enabled: true, existingClaim: 'holdfast-backups', every: '30m', keep: 2 },
  tokens: [
    {
      name: 'shop-a',
      role: 'app',
      existingSecret: 'declared',
      key: 'shop',
      prefix: "o'$(NAMESPACE) $$:",
      db: 0,
      expires: '90d',
      maxSessions: 5_000_000,
      maxBytes: '1G',
      evictAfter: '1h',
    },
  ],
  policies: [{ pattern: "-o'$(NAMESPACE) $$:*", db: 2, stayDeleted: '2h', touchAfter: '1%' }],
  offsiteBackup: {
    ...parse(block('Back up off site', 2)).offsiteBackup,
    schedule: '0 0 29 2 *',
    storageClass: 'local',
  },
  ...parse(block('Metrics and alerts')),
  networkPolicy: {
    enabled: true,
    httpClients: [{ namespaceSelector: { matchLabels: { team: 'monitoring' } } }],
    ...istio.networkPolicy,
  },
  jobs: istio.jobs,
  podLabels: { team: 'shop' },
  podSecurityContext: { runAsUser: 2000, runAsGroup: 2000, fsGroup: 2000 },
  podAntiAffinity: 'preferred',
  nodeSelector: { disk: 'local' },
  tolerations: [{ key: 'sessions', operator: 'Exists' }],
  priorityClassName: 'system-cluster-critical',
  podAnnotations: { restarted: 'never' },
  extraEnv: [{ name: 'HOLDFAST_LOG_LEVEL', value: 'info' }],
};
