// Generates deploy/kubernetes from the Helm chart, and copies the alerting rules and the off-site backup script into the
// chart. Those must be copies, because Helm reads no file outside a chart, and npm packs no symbolic link. It needs `helm`.
//   node scripts/kubernetes-manifests.mjs [--check]     --check: changes nothing, and fails if a file is outdated
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const deploy = fileURLToPath(new URL('../deploy', import.meta.url));
const VALUES = 'image.repository=holdfast,auth.existingSecret=holdfast,metrics.serviceMonitor.enabled=true';

function render(purpose, ...templates) {
  const documents = templates.flatMap((template) => {
    const words = ['template', 'holdfast', join(deploy, 'helm/holdfast'), '--set', VALUES];
    const text = execFileSync('helm', [...words, '--show-only', `templates/${template}.yaml`], { encoding: 'utf8' });
    // Versions of Helm differ in the blank lines around documents.
    return text.split(/^---\n# Source: .*\n/m).map((document) => document.replaceAll(/ +$/gm, '').trim());
  });
  const header = `# ${purpose}\n# Generated from deploy/helm/holdfast. See docs/reference/kubernetes.md.\n\n`;
  return `${header}${documents.filter((document) => document !== '').join('\n---\n')}\n`;
}

const files = {
  'helm/holdfast/files/alerts.yml': readFileSync(join(deploy, 'prometheus/alerts.yml'), 'utf8'),
  'helm/holdfast/files/holdfast-offsite-backup': readFileSync(join(deploy, 'holdfast-offsite-backup'), 'utf8'),
  'kubernetes/holdfast.yaml': render(
    'Three nodes in the current namespace. A change reaches the pods only when you run rollout.yaml.',
    'services',
    'disruption-budget',
    'statefulset',
  ),
  'kubernetes/rollout.yaml': render('Run this after each change of holdfast.yaml.', 'rollout-support', 'rollout-job'),
  'kubernetes/service-monitor.yaml': render('For the Prometheus Operator: scrapes every node.', 'service-monitor'),
};

for (const [file, text] of Object.entries(files)) {
  if (!process.argv.includes('--check')) writeFileSync(join(deploy, file), text);
  else if (readFileSync(join(deploy, file), 'utf8') !== text) {
    console.error(`deploy/${file} is outdated: run node scripts/kubernetes-manifests.mjs`);
    process.exitCode = 1;
  }
}
