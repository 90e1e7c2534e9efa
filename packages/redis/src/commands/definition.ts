import type { Requester } from '@holdfast/frontend';
import type { AccessLevel } from '@holdfast/protocol';
import type { ClusterAccess } from '../access/cluster-access.ts';
import type { ScanCursors } from '../cluster/scan-cursors.ts';
import type { ClientSession } from '../connection/client-session.ts';
import type { Transaction } from '../connection/transaction.ts';
import type { Reply } from '../protocol/reply.ts';
import type { KeyCommand, Named } from './call.ts';

export type CommandGroup = 'messages' | 'subscriptions';

/** A command about the connection or the node. */
export interface ConnectionCommand extends Named {
  readonly kind: 'connection';
  /** The required right; every role has `monitor`. The command checks its own keys and channels with `permissions.ts`. */
  readonly access: AccessLevel;
  /** Subcommands that need another right. */
  readonly subcommandAccess?: ReadonlyMap<string, AccessLevel>;
  /**
   * Whether this call would change nothing, as when CONFIG SET names a setting's current value. Such a call does not
   * need the right that `subcommandAccess` lists for its subcommand.
   */
  readonly isSatisfied?: (session: ClientSession, args: readonly Buffer[]) => boolean;
  /** Allowed before authentication. */
  readonly allowsUnauthenticated?: boolean;
  /** Allowed on a subscribed RESP2 connection. */
  readonly isForSubscribers?: boolean;
  /** The command waits for the connection's earlier commands, and later ones wait for it. */
  readonly isAlone?: boolean;
  /**
   * An exception to `isAlone`: consecutive calls that return the same group run in order, without awaiting each other's
   * replies.
   */
  readonly group?: (args: readonly Buffer[]) => CommandGroup | undefined;
  /** Whether this call only affects later requests, so that it need not wait for earlier ones. */
  readonly isImmediate?: (args: readonly Buffer[]) => boolean;
  /**
   * When the command runs if it is sent between MULTI and EXEC. By default, it runs after the commit.
   * - `unqueued`: it runs and replies at once.
   * - `early`: it runs at once, because later commands depend on it, and replies in EXEC.
   * - `atomic`: its version in `atomic-commands.ts` runs within the transaction.
   */
  readonly inTransaction?: 'unqueued' | 'early' | 'atomic';
  /** Returns the reply, or for EXEC the transaction to execute. @throws {ReplyError} */
  readonly run: (session: ClientSession, args: readonly Buffer[]) => Reply | Promise<Reply> | Transaction;
}

/**
 * A command on a whole database, or one that sends native operations. It waits for earlier commands, and later commands
 * wait for it.
 */
export interface DatabaseCommand extends Named {
  readonly kind: 'database';
  /**
   * The required right. If the client's token is limited to a database or key prefix, the command reaches only those
   * keys.
   */
  readonly access: 'read' | 'write';
  readonly run: (database: Database, args: readonly Buffer[]) => Promise<Reply>;
  /** Its first argument is a key, and it overlaps with other commands: see `session-queue.ts`. */
  readonly isShared?: boolean;
  /**
   * Lets a shared command reply before earlier commands on other keys have ended. It must write nothing that would do harm
   * if it came late. If it returns undefined, `run` follows.
   */
  readonly runEarly?: (database: Database, args: readonly Buffer[]) => Promise<Reply | undefined>;
}

export interface Database {
  readonly requester: Requester;
  readonly number: number;
  readonly cluster: ClusterAccess;
  readonly cursors: ScanCursors;
  /** Says that the command may change keys, so that a caching client gets their invalidations with the reply. */
  readonly noteWrite: () => void;
}

/** A command on keys that depends on something that the executing node may lack, such as the text of a script. */
interface BoundCommand extends KeyCommand {
  /** Runs on the receiving node, in the connection's command order. Returns the arguments to execute instead. */
  readonly bind?: (args: readonly Buffer[], session: ClientSession) => readonly Buffer[] | Promise<readonly Buffer[]>;
}

export type Command = BoundCommand | ConnectionCommand | DatabaseCommand;
