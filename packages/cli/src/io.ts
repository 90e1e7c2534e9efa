/** The outside world as commands see it. `process-io.ts` is the real one; tests bring their own. */

import type { Client, WatchEvent, WatchOptions } from '@holdfast/client';
import type { NodeConfig, RunningNode } from '@holdfast/node';
import type { BackupStatus } from '@holdfast/protocol';
import type { SettingsFile } from './start/settings-file.ts';

/** Where text or bytes go. Writing never fails: a reader that went away is noticed elsewhere. */
export interface OutputStream {
  /** A person looks at it. */
  readonly isTTY: boolean;
  /** Nobody reads any more. Noticed after a write. */
  readonly isGone: boolean;
  /** Written, but not yet taken by the reader. */
  readonly backlogBytes?: number;
  write(chunk: string | Uint8Array): void;
  /** Resolves when all is written, or nobody reads: what never ends waits for it, instead of filling the memory. */
  caughtUp(): Promise<void>;
}

export interface InputStream {
  readonly isTTY: boolean;
  /** Everything up to the end; undefined when it is longer than `sizeBytesMax`. */
  readAll(sizeBytesMax: number): Promise<Uint8Array | undefined>;
  /** The answer to a prompt; empty at the end of the input. */
  readLine(): Promise<string>;
}

export interface ConnectOptions {
  /** Any members of the cluster. */
  readonly nodes: readonly string[];
  readonly timeoutMs: number;
  /** Called for each new connection. */
  readonly token: (() => readonly Uint8Array[]) | undefined;
}

/** The part of the client that commands use. Nothing is dialled before the first request. */
export interface SessionClient
  extends Pick<
    Client,
    | 'execute'
    | 'delete'
    | 'deleteByUser'
    | 'deleteMatching'
    | 'encodeValue'
    | 'decodeValue'
    | 'clusterNowMs'
    | 'wallOffsetMs'
    | 'close'
  > {
  /** What happens to sessions; `begin` resolves to the first revision that is told, `position` is where to go on. */
  watch(
    options: WatchOptions,
  ): AsyncIterable<WatchEvent<unknown>> & { begin(): Promise<number>; readonly position: string | undefined };
}

/** What `start` hands to the node. Absent settings are the node's to choose. */
export type NodeSettings = Omit<NodeConfig, 'backupStatus' | 'changedSettings'> & {
  readonly settingsFile?: SettingsFile;
};
/** For the clients that `start` opens to its own node. */
export type OwnClientSettings = Pick<NodeSettings, 'log'> & Pick<ConnectOptions, 'token'>;
export type LogLevel = Parameters<NodeConfig['log']>[0];

export interface StartedNode extends RunningNode {
  /** How it stands with the backups taken for this node, for `status`. */
  tellBackup(status: BackupStatus): void;
}

/** A `holdfast start` or `holdfast proxy` in a process of its own. It ends by itself when this process dies. */
export interface NodeProcess {
  readonly pid: number | undefined;
  onOutputLine: ((line: string) => void) | undefined;
  onErrorLine: ((line: string) => void) | undefined;
  readonly exited: Promise<{ readonly code: number | null; readonly signal: string | null }>;
  /** Lets it continue after SIGSTOP. */
  resume(): void;
  /** Asks it to stop; after some seconds it is made to. */
  stop(): void;
}

export type StopReason = 'SIGINT' | 'SIGTERM' | 'SIGHUP' | 'parent gone';

/** The terminal, taken over for a picture that changes. */
export interface Screen {
  readonly columns: number;
  readonly rows: number;
  /** In the place of what it showed. */
  show(lines: readonly string[]): void;
  /** Gives the terminal back as it was. */
  close(): void;
}

export interface Io {
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly stdin: InputStream;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Where a packaged node has its settings and its root secret. */
  readonly packageDirectory: string | undefined;
  /** Of this process: each word ended by a zero byte. Undefined where the system does not tell. */
  commandLine(): Uint8Array | undefined;
  nowMs(): number;
  /**
   * Undefined when no person looks at stdout. While it is open Ctrl-C is a key, and no signal.
   * @param onChange a key was pressed, or the size is another one (undefined)
   */
  openScreen(onChange: (key: string | undefined) => void): Screen | undefined;
  /** Loads the client; cheap until the first request. */
  connect(options: ConnectOptions): Promise<SessionClient>;
  /** Loads and starts a node; resolves when it serves. */
  startNode(settings: NodeSettings): Promise<StartedNode>;
  /** Runs this same program with other arguments. */
  spawnNode(args: readonly string[]): NodeProcess;
  /** From now on asks to stop come here instead of ending the process. */
  onStop(listener: (reason: StopReason) => void): void;
  /** From now on SIGUSR2 comes here instead of ending the process. */
  onUserSignal(listener: () => void): void;
}
