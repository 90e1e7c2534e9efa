/** TLS, encryption at rest and file modes of a release. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { replaced } from '../containers/page.ts';
import type { Workspace } from './workspace.ts';

/** Creates the Secret `certificate`, with the names that the page asks for. */
export async function createCertificate(user: Workspace): Promise<void> {
  const names = `DNS:holdfast,DNS:${user.service},DNS:*.holdfast-nodes.${user.namespace}.svc.cluster.local`;
  await user.run(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext 'subjectAltName=${names}' -keyout tls.key -out tls.crt
    kubectl create secret generic certificate --from-file=tls.crt --from-file=tls.key --from-file=ca.crt=tls.crt`);
}

/** Creates a certificate. @returns the commands of an installation, with TLS and encryption turned on */
export async function secured(user: Workspace, commands: string): Promise<string> {
  await createCertificate(user);
  return replaced(commands, '--set ', '--set tls.enabled=true,tls.existingSecret=certificate,encryption.enabled=true,');
}

/** Sends a Redis command to the Service with the application's token, and verifies the certificate. */
export async function sendOverTls(user: Workspace, command: string, ...words: string[]): Promise<unknown> {
  const [ca, password] = [await user.run('cat tls.crt'), await user.tokenIn('web-holdfast')];
  const redis = new Redis({ host: user.service, password, tls: { ca }, retryStrategy: null });
  return redis.call(command, ...words).finally(() => redis.disconnect());
}

export async function assertSecured(user: Workspace): Promise<void> {
  assert.equal(await sendOverTls(user, 'SET', 'over-tls', 'in-clear-text'), 'OK');
  const search = `kubectl exec holdfast-0 -- sh -c 'grep -rl in-clear-text /var/lib/holdfast/log; echo $?'`;
  assert.equal(await user.run(search), '1\n', 'the log is encrypted');
}

/** The files on the first volume that every user can reach and read. */
function publicFiles(user: Workspace): Promise<string> {
  return user.run('kubectl exec holdfast-0 -- find /var/lib/holdfast ! -perm /007 -prune -o -type f -print');
}

export async function assertFilesPrivate(user: Workspace): Promise<void> {
  const mode = await user.run('kubectl exec holdfast-0 -- stat --format %a /var/lib/holdfast');
  assert.equal(mode, '2775\n', 'the kubelet has applied fsGroup, and the volume itself protects nothing');
  assert.equal(await publicFiles(user), '');
}
