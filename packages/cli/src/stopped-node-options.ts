import type { StoppedNodeOptions } from '@holdfast/node/offline';
import { warningsOf } from './command.ts';
import type { Io } from './io.ts';

export interface KeyFileFlags {
  readonly encryptionKeyFile?: string | undefined;
  readonly json?: true;
}

/** The key file that `start` would use. */
export function keyFileOf(io: Io, flags: KeyFileFlags): { readonly encryptionKeyFile?: string } {
  const encryptionKeyFile = flags.encryptionKeyFile ?? io.env.HOLDFAST_ENCRYPTION_KEY_FILE;
  return encryptionKeyFile ? { encryptionKeyFile } : {};
}

/** Returns the options for opening a stopped node's data directory. */
export function stoppedNodeOptions(
  io: Io,
  dataDirectory: string,
  flags: KeyFileFlags,
  warn: (warning: string) => void = warningsOf(io, flags),
): StoppedNodeOptions {
  return {
    dataDirectory,
    ...keyFileOf(io, flags),
    log: (level, message) => {
      if (level === 'warn' || level === 'error') warn(message);
    },
  };
}
