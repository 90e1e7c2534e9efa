import assert from 'node:assert/strict';
import type { NodeConfig } from '../src/config.ts';
import { chooseNameAndAddress } from '../src/start/name-and-address.ts';

describe("a node's name and address", () => {
  const member = (nodeId: number, name: string) => ({ nodeId, name, peerId: `p${nodeId}`, address: `${name}:7400` });
  const stored = { nodeId: 1, name: 'n1', advertise: 'n1:7400', members: [member(1, 'n1'), member(2, 'n2')] };
  const unnamed = { name: 'localhost', advertise: 'localhost:7400' };

  function choose(settings: Partial<NodeConfig>, record?: typeof stored): string {
    const ignored: string[] = [];
    const config = { join: ['n2:7400'], log: () => {}, ...settings };
    const { name, advertise } = chooseNameAndAddress(config, record, 7400, (problem) => ignored.push(problem));
    return [name, advertise, ...ignored].join(' ');
  }

  it("default to the host's name only in an empty directory", () => {
    assert.equal(choose({ defaultHost: 'web' }), 'web web:7400');
    assert.equal(choose({ defaultHost: 'web', advertise: '10.0.0.1:1' }), 'web 10.0.0.1:1');
    for (const defaultHost of ['web', 'localhost']) assert.equal(choose({ defaultHost }, stored), 'n1 n1:7400');
  });

  it('do not become localhost while the peers are on other hosts', () => {
    assert.match(choose(unnamed, stored), /^n1 n1:7400 --advertise localhost:7400 is ignored.* --name localhost is/);
    assert.throws(() => choose({ defaultHost: 'localhost.localdomain' }), /this host is named localhost/);
  });

  it('recover from a stored localhost', () => {
    assert.equal(choose({ defaultHost: 'localhost' }, { ...stored, ...unnamed }), 'n1 n1:7400');
    const renamed = { ...stored, ...unnamed, members: [member(1, 'localhost'), member(2, 'n2')] };
    assert.equal(choose({ defaultHost: 'n1' }, renamed), 'n1 n1:7400');
  });

  it('change when the operator says so', () => {
    assert.equal(choose({ name: 'a', advertise: '127.0.0.1:1' }, stored), 'a 127.0.0.1:1');
    const local = { ...stored, members: [member(1, 'n1'), member(2, '127.0.0.2')] };
    assert.equal(choose(unnamed, local), 'localhost localhost:7400');
    assert.equal(choose({ defaultHost: 'localhost', join: [] }), 'localhost localhost:7400');
  });
});
