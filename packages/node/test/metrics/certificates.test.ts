import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Overview } from '@holdfast/protocol';
import { ownCertificate } from '../../../../test-kit/src/own-certificate.ts';
import { numberIn } from '../../../../test-kit/src/scraped-nodes.ts';
import { temporaryDirectory } from '../../../../test-kit/src/temporary-directory.ts';
import { startNode } from '../../src/index.ts';

describe('an expired certificate', () => {
  it('is a finding and a metric for each listener, until it is renewed', async () => {
    await using scratch = await temporaryDirectory();
    const files = { certificateFile: join(scratch.path, 'cert'), keyFile: join(scratch.path, 'key') };
    const issue = async (aroundMs: number) => {
      const { cert, key } = ownCertificate('localhost', aroundMs);
      await Promise.all([writeFile(files.certificateFile, cert), writeFile(files.keyFile, key)]);
    };
    await issue(1_700_000_000_000);
    const listen = '127.0.0.1:0';
    const tls = { ...files, listen, certificateCheckMs: 20 };
    const node = await startNode({
      dataDirectory: join(scratch.path, 'n1'),
      listen,
      http: tls,
      redis: tls,
      join: [],
      log: () => {},
    });
    const read = async (path: string) => {
      const [response] = await once(get(`https://${node.http}${path}`, { rejectUnauthorized: false }), 'response');
      return text(response);
    };
    const findings = async (wanted = 'certificate-invalid') => {
      const { verdict }: Overview = JSON.parse(await read('/v1/cluster'));
      return verdict.findings.filter(({ code }) => code === wanted).map((finding) => finding.text);
    };
    try {
      assert.match(
        (await findings()).join('\n'),
        /^The HTTP certificate .* expired .*\nThe Redis certificate .* expired/,
      );
      for (const listener of ['http', 'redis']) {
        const series = `holdfast_certificate_not_after_timestamp_seconds{listener="${listener}"}`;
        assert.equal(numberIn(await read('/metrics'), series), 1_700_003_600);
      }
      await issue(Date.now());
      while ((await findings()).length > 0) await sleep(20);
      await issue(1_700_000_000_000);
      const both = /HTTP certificate.*expired.*Redis certificate.*expired/s;
      while (!both.test((await findings('reload-failed')).join())) await sleep(20);
    } finally {
      await node.stop();
    }
  });
});
