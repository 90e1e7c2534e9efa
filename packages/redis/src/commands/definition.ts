import type { Requester } from '@holdfast/frontend';
import type { AccessLevel } from '@holdfast/protocol';
import type { ClusterAccess } from '../access/cluster-access.ts';
import type { ScanCursors } from '../cluster/scan-cursors.ts';
import type { ClientSession } from '../connection/client-session.ts';
import type { Transaction } from '../connection/transaction.ts';
import type { Reply } from '../protocol/reply.ts';
import type { KeyCommand, Named } from './call.ts';

export type CommandGroup = 'messages' | 'subscriptions';

/** About the connection itself, or the node. */
export interface ConnectionCommand extends Named {
  readonly kind: 'connection';
  /** Every role has `monitor`. A command that names keys or channels checks them with `permissions.ts`. */
  readonly access: AccessLevel;
  /** Subcommands that need another right. */
  readonly subcommandAccess?: ReadonlyMap<string, AccessLevel>;
  /** Who has not shown yet that it may ask may ask this. */
  readonly isForAnyone?: boolean;
  /** A subscriber may ask this in RESP2 too. */
  readonly isForSubscribers?: boolean;
  /** It waits for what was asked before, and what is asked after waits for it. */
  readonly isAlone?: boolean;
  /** Consecutive calls of one group take effect in order without waiting for each other's replies, despite `isAlone`. */
  readonly group?: (args: readonly Buffer[]) => CommandGroup | undefined;
  /** Whether this call only affects later requests, so that it need not wait for earlier ones. */
  readonly isImmediate?: (args: readonly Buffer[]) => boolean;
  /**
   * Between MULTI and EXEC. `unqueued`: carried out and answered at once. `early`: carried out at once, as what follows
   * needs it, and answered by EXEC. `atomic`: see `atomic-commands.ts`. Default: carried out when the keys are written.
   */
  readonly inTransaction?: 'unqueued' | 'early' | 'atomic';
  /**
   * Answers, or says what is to be done for an answer.
   * @throws {ReplyError}
   */
  readonly run: (session: ClientSession, args: readonly Buffer[]) => Reply | Promise<Reply> | Transaction;
}

/** On all keys of a database: it waits for what was asked before, and what is asked after waits for it. */
export interface DatabaseCommand extends Named {
  readonly kind: 'database';
  /** A scoped token reaches only the keys in its scope. */
  readonly access: 'read' | 'write';
  readonly run: (database: Database, args: readonly Buffer[]) => Promise<Reply>;
}

export interface Database {
  readonly requester: Requester;
  readonly number: number;
  readonly cluster: ClusterAccess;
  readonly cursors: ScanCursors;
}

/** A command on keys that depends on something that the executing node may lack, such as the text of a script. */
interface BoundCommand extends KeyCommand {
  /** Runs on the receiving node, in the order of the connection. Returns the request to execute instead. */
  readonly bind?: (args: readonly Buffer[], session: ClientSession) => readonly Buffer[] | Promise<readonly Buffer[]>;
}

export type Command = BoundCommand | ConnectionCommand | DatabaseCommand;
