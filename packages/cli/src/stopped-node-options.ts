import type { StoppedNodeOptions } from '@holdfast/node/offline';
import { warningsOf } from './command.ts';
import type { Io } from './io.ts';

export interface KeyFileFlags {
  readonly encryptionKeyFile?: string | undefined;
  readonly json?: true;
}

/** Returns the options for opening a stopped node's data directory, with the key file that `start` would use. */
export function stoppedNodeOptions(
  io: Io,
  dataDirectory: string,
  flags: KeyFileFlags,
  warn: (warning: string) => void = warningsOf(io, flags),
): StoppedNodeOptions {
  const encryptionKeyFile = flags.encryptionKeyFile ?? io.env.HOLDFAST_ENCRYPTION_KEY_FILE;
  return {
    dataDirectory,
    ...(encryptionKeyFile ? { encryptionKeyFile } : {}),
    log: (level, message) => {
      if (level === 'warn' || level === 'error') warn(message);
    },
  };
}
