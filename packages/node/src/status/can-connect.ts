import { connect } from 'node:net';
import { splitHostPort } from '@holdfast/base';
import { names } from '@holdfast/transport/names';

const TIMEOUT_MS = 3_000;

/** Whether a TCP connection to `host:port` succeeds. Never rejects, not even for a malformed address. */
export function canConnect(address: string): Promise<boolean> {
  return new Promise<boolean>((resolve) => {
    const socket = connect({ ...splitHostPort(address), timeout: TIMEOUT_MS, ...names.connectOptions }).unref();
    const finish = (isConnected: boolean) => () => {
      socket.destroy();
      resolve(isConnected);
    };
    socket.once('connect', finish(true)).once('timeout', finish(false)).on('error', finish(false));
  }).catch(() => false);
}
