import assert from 'node:assert/strict';
import { listenOnHost } from '@holdfast/base';
import type { NodeConfig } from '../src/config.ts';
import { warnOfFamily } from '../src/start/address-family.ts';

describe('address families', () => {
  function warnings(listen: string, advertised: string, families: readonly number[]): string[] {
    const logged: string[] = [];
    const log: NodeConfig['log'] = (_level, message) => void logged.push(message);
    warnOfFamily({ dataDirectory: '', join: [], log, http: { listen: '0.0.0.0:8400' } }, listen, advertised, families);
    return logged;
  }

  it('are named for each listener that accepts only IPv4 where IPv6 is needed', () => {
    assert.deepEqual(warnings('[::]:7400', 'n1:7400', [6]), [
      '--http 0.0.0.0:8400 accepts only IPv4, but this host has only IPv6 addresses; use [::]:8400 for IPv4 and IPv6',
    ]);
    assert.match(warnings('0.0.0.0:7400', '[fd00::1]:7400', [4, 6])[0] ?? '', /^--listen .* advertises an IPv6/);
    for (const families of [[], [4], [4, 6]]) assert.deepEqual(warnings('0.0.0.0:7400', 'n1:7400', families), []);
  });

  it('do not keep a kernel without IPv6 from listening on [::]', async () => {
    const withoutIPv6 = async (host: string): Promise<string> => {
      if (host.includes(':')) throw new Error(`listen EAFNOSUPPORT: address family not supported ${host}:1`);
      return host;
    };
    assert.equal(await listenOnHost('::', withoutIPv6), '0.0.0.0');
    await assert.rejects(listenOnHost('::1', withoutIPv6), /EAFNOSUPPORT/);
  });
});
