import { findEtcd, leaderOf } from '../../../e2e/src/etcd/members.ts';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import { waitFor } from '../processes.ts';
import type { System } from './system.ts';

export const etcd: System = {
  name: 'etcd',
  program: findEtcd() ?? 'etcd',
  async start(scene, program) {
    const ports = await freePorts(6);
    const addresses = [0, 1, 2].map((index) => `127.0.0.1:${ports[index * 2]}`);
    const listeners = [0, 1, 2].map((index) => `127.0.0.1:${ports[index * 2 + 1]}`);
    const peers = await Promise.all(listeners.map(async (address) => `http://${await scene.peerAddress(address)}`));
    const cluster = peers.map((peer, index) => `e${index + 1}=${peer}`).join(',');
    addresses.forEach((address, index) => {
      const peer = peers[index] ?? '';
      scene.start(program, [
        ...['--name', `e${index + 1}`, '--data-dir', `${scene.directory}/e${index + 1}`],
        ...['--listen-client-urls', `http://${address}`, '--advertise-client-urls', `http://${address}`],
        ...['--listen-peer-urls', `http://${listeners[index]}`, '--initial-advertise-peer-urls', peer],
        ...['--initial-cluster', cluster, '--initial-cluster-state', 'new'],
        ...['--logger', 'zap', '--log-level', 'error'],
      ]);
    });
    const leader = () => waitFor('an etcd leader', 30_000, () => leaderOf(addresses.map((at) => `http://${at}`)));
    await leader();
    return { name: 'etcd', addresses, leader };
  },
};
