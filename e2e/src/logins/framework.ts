/** What the conformance test must know about a package and its test application. The README has the application's routes. */
import type { Browser, Reply } from './browser.ts';

export const rules = [
  'rule-1',
  'rule-2',
  'rule-3',
  'rule-4',
  'rule-5',
  'rule-6',
  'rule-7',
  'rule-8',
  'rule-9',
  'rule-10',
  'rule-11',
  'rule-12',
  'rule-13',
  'rule-14',
  'rule-15',
  'rule-16',
  'rule-17',
] as const;

export type CaseName =
  | (typeof rules)[number]
  | 'devices'
  | 'logout'
  | 'thief'
  | 'control'
  | 'password'
  | 'parallel-logins'
  | 'two-factor'
  | 'limit'
  | 'lifetime'
  | 'two-applications'
  | 'odd-user'
  | 'relogin'
  | 'ended-request'
  | 'own-device'
  | 'return'
  | 'impersonated-transition'
  | 'impersonation-address'
  | 'refused-impersonation'
  | 'refused-target'
  | 'refused-copy'
  | 'overlapped-return'
  | 'abandoned-impersonation'
  | 'header-text'
  | 'round-trips'
  | 'page'
  | 'page-details'
  | 'list-of-user'
  | 'reasons'
  | 'addresses'
  | 'addresses-off'
  | 'machine'
  | 'script'
  | 'previous-release'
  | 'transition'
  | 'wrong-url'
  | 'wrong-token'
  | 'wrong-scope'
  | 'old-server'
  | 'stand-in'
  | 'stand-in-production'
  | 'failover'
  | 'failed-command'
  | 'lost-quorum'
  | 'proxy-restart';

/** Where the application gets the package: from a folder, from a file built from that folder, or from a git URL. */
export type Origin = 'path' | 'file' | 'git';

/** What all instances of one run share. */
export interface Workspace {
  /** An empty directory outside the clone. Instances get it as `SHARED`. */
  readonly shared: string;
  /** A copy of the package's folder, with the edits of a removal. */
  readonly source: string;
  readonly origin: Origin;
  /** The clone, whose last commit has the package. */
  readonly gitUrl: string;
  /** Runs a program to its end, in `shared` by default, with the variant's variables. @throws unless it succeeds */
  run(command: readonly string[], cwd?: string): Promise<void>;
}

/** The variables of the README. */
export type Settings = Readonly<
  Record<'PORT' | 'SHARED' | 'SESSIONS_URL' | 'LOGINS_URL' | 'PREFIX' | 'LIMIT' | 'MAX_AGE_S' | 'PRODUCTION', string> &
    Partial<Record<'TENANT' | 'PREVIOUS' | 'ADDRESSES', string>>
>;

export interface Instance {
  readonly workspace: Workspace;
  /** Its working directory, which has the description's `files`. */
  readonly directory: string;
  readonly settings: Settings;
}

/** Takes a rule out of the code that connects a package to its framework. Its case must then fail. */
export interface Removal {
  /** A `CaseName`, or the name of one of the variant's `ownCases`. */
  readonly case: string;
  readonly what: string;
  /** Each `from` occurs exactly once in its file, whose path begins in the package's folder. */
  readonly edits: readonly (readonly [file: string, from: string, to: string])[];
}

/** Replaces a route's request. `argument` is the rest of its path, and `query` includes any gate. */
type Request = (browser: Browser, origin: string, argument: string, query: Record<string, string>) => Promise<Reply>;

/** One variant of an application. Others are made by spreading it: `{ ...django, env: { ENGINE: 'db' }, removals: [] }`. */
export interface Framework {
  /** The package's folder in the clone. */
  readonly source: string;
  /** Installs the toolchain and the libraries in a cache, and is quick the second time. Resolves to a reason if it cannot. */
  readonly install?: () => Promise<string | undefined>;
  /** Runs the ecosystem's linter and type checker on the package in the clone. @throws on a finding */
  readonly lint?: () => Promise<void>;
  /** Installs the package from the workspace's origin, and creates what the instances share, such as a database. */
  readonly prepare: (workspace: Workspace) => Promise<void>;
  /**
   * For each file in an instance's directory, the named blocks of the manual that make it up. `redis://:TOKEN@127.0.0.1:6379`,
   * with any database, becomes `LOGINS_URL` in a block whose name contains `logins`, and otherwise `SESSIONS_URL`. `shop:`
   * becomes `PREFIX`. A PHP file gets its opening tag.
   */
  readonly files: Readonly<Record<string, readonly string[]>>;
  /** The arguments of `holdfast policy set`, if the framework's sessions need a policy beside the package. */
  readonly policy?: readonly string[];
  /** Further replacements in those files, which are made first. */
  readonly replacements?: (settings: Settings) => Readonly<Record<string, string>>;
  /** Starts an instance. It may first write further files. */
  readonly command: (instance: Instance) => readonly string[] | Promise<readonly string[]>;
  /** The package's command for the transition, for all accounts, or at least for those with these IDs. */
  readonly transition: (instance: Instance, users: readonly string[]) => readonly string[];
  /** Further variables for all its programs. `PATH` is that of `../applications/install.ts` by default. */
  readonly env?: Readonly<Record<string, string>>;
  /** The names of its cookies. `login` is the package's own, and is absent if the framework has no "remember me" cookie. */
  readonly cookies: { readonly session: string; readonly login?: string };
  /** By the first word of the route, such as `login`. */
  readonly requests?: Readonly<Record<string, Request>>;
  /** Its URLs lead to proxies in cluster mode, whose blocks replace the manual's plain ones. */
  readonly isCluster?: boolean;
  /** A hook ends the other logins with `SESSION.DELUSER` when a new password is saved, before the request renews its own. */
  readonly endsAtSavedPassword?: boolean;
  /** The administrator's "remember me" cookie outlasts the refusal of her impersonation, and logs her in again. */
  readonly remembersAfterRefusal?: boolean;
  /** For each case that does not apply, the reason. */
  readonly notApplicable?: Readonly<Partial<Record<CaseName, string>>>;
  /** The cases of rules that the package does not follow yet. Its page in the manual says what is missing. */
  readonly notYet?: readonly CaseName[];
  /** Usually only the first variant has removals. It then needs one for each rule that has no transcript and is not in `keptByFramework`. */
  readonly removals?: readonly Removal[];
  /** For each rule that holds without any code in the package, the reason. */
  readonly keptByFramework?: Readonly<Partial<Record<CaseName, string>>>;
  /** The origins, besides `path`, that `prepare` supports. Usually only the first variant has them. */
  readonly installations?: readonly Origin[];
  /** CI runs the quick cases of this variant. */
  readonly isInCi?: boolean;
  /** How many cases or rounds run at once. The default is 4. */
  readonly concurrency?: number;
}
