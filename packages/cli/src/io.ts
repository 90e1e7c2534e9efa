/** The interface through which commands do I/O. `process-io.ts` implements it, and tests provide fakes. */

import type { Client, WatchEvent, WatchOptions } from '@holdfast/client';
import type { NodeConfig, RunningNode } from '@holdfast/node';
import type { BackupStatus } from '@holdfast/protocol';
import type { SettingsFile } from './settings-file.ts';

/** An output stream whose writes never throw. A closed reader is reported by `isGone`. */
export interface OutputStream {
  readonly isTTY: boolean;
  /** Whether a write has failed, usually because the reader closed the stream. */
  readonly isGone: boolean;
  /** The number of bytes written but not yet consumed by the reader. */
  readonly backlogBytes?: number;
  write(chunk: string | Uint8Array): void;
  /** Resolves when the output is flushed or the reader is gone. Streaming commands await it to bound their memory. */
  caughtUp(): Promise<void>;
}

export interface InputStream {
  readonly isTTY: boolean;
  /** Reads to the end of the input. Returns undefined if it exceeds `sizeBytesMax`. */
  readAll(sizeBytesMax: number): Promise<Uint8Array | undefined>;
  /** The answer to a prompt; empty at the end of the input. */
  readLine(signal?: AbortSignal): Promise<string>;
}

export interface ConnectOptions {
  /** The addresses of one or more cluster members. */
  readonly nodes: readonly string[];
  readonly timeoutMs: number;
  /** Returns the secrets to authenticate with. It is called for each new connection. */
  readonly token: (() => readonly Uint8Array[]) | undefined;
  /** Makes the nodes audit this client's deletions under this name. */
  readonly tool?: string;
}

/** The part of the client that commands use. Nothing is dialled before the first request. */
export interface SessionClient
  extends Pick<
    Client,
    | 'execute'
    | 'delete'
    | 'deleteByUser'
    | 'deleteMatching'
    | 'endedSessions'
    | 'endedSessionsSince'
    | 'encodeValue'
    | 'decodeValue'
    | 'clusterNowMs'
    | 'wallOffsetMs'
    | 'close'
  > {
  /**
   * Streams session events. `begin` resolves to the store revision at which they start. `position` is a cursor for
   * resuming after those consumed.
   */
  watch(
    options: WatchOptions,
  ): AsyncIterable<WatchEvent<unknown>> & { begin(): Promise<number>; readonly position: string | undefined };
}

/** The settings that `start` passes to the node, which has defaults for absent ones. */
export type NodeSettings = Omit<NodeConfig, 'backupStatus' | 'changedSettings'> & {
  readonly settingsFile?: SettingsFile;
};
/** Settings of the clients that `start` connects to its own node. */
export type OwnClientSettings = Pick<NodeSettings, 'log'> & Pick<ConnectOptions, 'token'>;
export type LogLevel = Parameters<NodeConfig['log']>[0];

export interface StartedNode extends RunningNode {
  /** Passes the state of the scheduled backups to the node, which reports it in `status`. */
  tellBackup(status: BackupStatus): void;
}

/** A `holdfast start` or `holdfast proxy` in a process of its own. It ends by itself when this process dies. */
export interface NodeProcess {
  readonly pid: number | undefined;
  onOutputLine: ((line: string) => void) | undefined;
  onErrorLine: ((line: string) => void) | undefined;
  readonly exited: Promise<{ readonly code: number | null; readonly signal: string | null }>;
  /** Resumes the process after SIGSTOP. */
  resume(): void;
  /** Requests a shutdown, and kills the process after a grace period. */
  stop(): void;
}

export type StopReason = 'SIGINT' | 'SIGTERM' | 'SIGHUP' | 'parent gone';

/** A full-screen terminal display. */
export interface Screen {
  readonly columns: number;
  readonly rows: number;
  /** Replaces the contents of the screen. */
  show(lines: readonly string[]): void;
  /** Restores the terminal's previous state. */
  close(): void;
}

export interface Io {
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly stdin: InputStream;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The directory in which the Linux package keeps the node's settings and root secret. */
  readonly packageDirectory: string | undefined;
  /** Returns the raw, NUL-terminated arguments of this process, or undefined if the OS does not expose them. */
  commandLine(): Uint8Array | undefined;
  nowMs(): number;
  /**
   * Returns undefined if stdout is not a terminal. While the screen is open, Ctrl-C is a key press, not a signal,
   * unless stdin is redirected.
   * @param onChange called with each pressed key, or with undefined after a resize
   */
  openScreen(onChange: (key: string | undefined) => void): Screen | undefined;
  /** Imports the client library and creates a client, which connects on its first request. */
  connect(options: ConnectOptions): Promise<SessionClient>;
  /** Imports the server code and starts a node. Resolves once it accepts requests. */
  startNode(settings: NodeSettings): Promise<StartedNode>;
  /** Runs this same program with other arguments. */
  spawnNode(args: readonly string[]): NodeProcess;
  /** Routes the first stop request to `listener` instead of ending the process. */
  onStop(listener: (reason: StopReason) => void): void;
  /** Routes SIGUSR2 to `listener` instead of ending the process. */
  onUserSignal(listener: () => void): void;
}
