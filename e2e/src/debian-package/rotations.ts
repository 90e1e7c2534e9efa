/** Rotates the root secret, the encryption key and a certificate, first with a file that only root can read. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { ownCertificate } from '../../../test-kit/src/own-certificate.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { type DebianRoot, hosts } from './debian-root.ts';

const NOTICED_WITHIN_MS = 60_000;

export const newSecret = (file: string): string =>
  `(umask 077; od -An -N32 -tx1 /dev/urandom | tr -d ' \\n' > ${file})`;

/** @returns the serial number of the new certificate */
export async function installCertificate(root: DebianRoot, owner: string): Promise<string> {
  const { cert, key } = ownCertificate('localhost');
  await root.shell(`echo '${cert}${key}' > /srv/new.pem; install -m 0400 -o ${owner} /srv/new.pem /srv/tls.pem`);
  return new X509Certificate(cert).serialNumber;
}

export async function rotateAll(root: DebianRoot): Promise<void> {
  const doctor = (): Promise<string> => root.shell('holdfast doctor --timeout 30s || test $? = 10');
  const untilDoctor = (what: string, holds: (text: string) => boolean): Promise<boolean> =>
    until(what, async () => holds(await doctor()), NOTICED_WITHIN_MS, 3_000);
  const untilClear = () => untilDoctor('the finding is gone', (text) => !text.includes('cannot reload'));
  const untilNamed = async (file: string): Promise<void> => {
    const beganMs = performance.now();
    await untilDoctor(`doctor names ${file}`, (text) =>
      hosts.every((host) => new RegExp(`${host} cannot reload .*${file}`).test(text)),
    );
    console.log(`doctor named the unreadable ${file} after ${Math.round((performance.now() - beganMs) / 1_000)} s`);
  };

  await root.shell(`${newSecret('/srv/new.token')}; cp /srv/new.token /etc/holdfast/token.next`);
  await untilNamed('/etc/holdfast/token.next');
  await root.shell(`cd /srv; ${await root.documented('security.md', /install .*token\.next/)}`);
  await untilClear();
  await root.shell(await root.documented('security.md', /mv [^`]*/));
  await untilDoctor('the rotation has ended', (text) => !text.includes('rotation'));
  await assert.rejects(root.shell('holdfast status --token-file /srv/token'), /not valid for this cluster/);
  await root.shell('mv /srv/new.token /srv/token');

  await root.shell('cp /srv/keys /srv/new.keys; holdfast key add /srv/new.keys; mv /srv/new.keys /srv/keys');
  await untilNamed('/srv/keys');
  await assert.rejects(root.shell('holdfast key rotate --timeout 1m'), /cannot read the file/);
  const { keyId } = JSON.parse(await root.shell('chown holdfast /srv/keys; holdfast key add /srv/keys --json'));
  const { items } = JSON.parse(await root.shell('holdfast key rotate --json --timeout 1m'));
  assert.deepEqual(
    items,
    hosts.map((node) => ({ node, newest: keyId, inUse: [keyId] })),
  );
  await untilClear();

  await installCertificate(root, 'root');
  await untilNamed('/srv/tls.pem');
  const serialNumber = await installCertificate(root, 'holdfast');
  await untilClear();
  const socket = connect({ host: '127.0.0.1', port: 8_400, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  assert.equal(socket.getPeerX509Certificate()?.serialNumber, serialNumber);
  socket.destroy();
  console.log('with the right owner, the new root secret, key and certificate are in effect');
}
