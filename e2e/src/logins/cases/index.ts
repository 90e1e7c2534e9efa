import type { CaseName, Framework } from '../framework.ts';
import type { Site } from '../site.ts';
import * as accounts from './accounts.ts';
import * as devices from './devices.ts';
import * as differences from './differences.ts';
import * as endings from './endings.ts';
import * as impersonations from './impersonations.ts';
import * as outages from './outages.ts';
import { detailsOfPage, pageOfDevices } from './page.ts';
import * as pending from './pending.ts';
import { previousRelease } from './previous-release.ts';
import * as rules from './rules.ts';
import * as settings from './settings.ts';
import * as support from './support.ts';
import { control, thief } from './thief.ts';

export interface Case {
  /** Throws if the package fails. It may resolve to its figures. */
  readonly run: (site: Site, rounds: number) => Promise<unknown>;
  /** CI leaves it out, because it starts further instances, takes seconds, or shows only what a transcript does. */
  readonly isSlow?: boolean;
  /** It runs after the others, and by itself. The others run at the same time, each with accounts of its own. */
  readonly isAlone?: boolean;
  readonly needs?: 'tap' | 'chromium' | 'redis-server' | 'three nodes';
}

const cases: Readonly<Record<CaseName, Case>> = {
  page: { run: pageOfDevices, needs: 'chromium' },
  limit: { run: devices.deviceLimit },
  'rule-1': { run: rules.onlyFreshLoginsCreate },
  'rule-2': { run: rules.secretsChangeTheId },
  'rule-3': { run: rules.everyRequestChecks, needs: 'tap' },
  'rule-4': { run: rules.refusalIsNoLogout },
  'rule-5': { run: rules.explicitStart },
  'rule-6': { run: endings.endingDevices },
  'rule-7': { run: endings.impersonation },
  'rule-8': { run: rules.statelessRequests },
  'rule-9': { run: rules.failuresHaveNoUser, needs: 'tap' },
  'rule-10': { run: rules.oddHeaders },
  'rule-11': { run: rules.oldLoginsAreRefused },
  'rule-12': { run: rules.loadedSessionsAreChecked },
  'rule-13': { run: pending.pendingLogins },
  'rule-14': { run: accounts.authenticatedChanges },
  'rule-15': { run: accounts.tenants },
  'rule-16': { run: accounts.endedAccounts },
  'rule-17': { run: rules.responsesWait },
  machine: { run: pending.machines },
  'list-of-user': { run: accounts.anotherUsersDevices },
  reasons: { run: support.reasons, needs: 'tap' },
  addresses: { run: support.addresses },
  'addresses-off': { run: support.withoutAddresses, isSlow: true, needs: 'tap' },
  'page-details': { run: detailsOfPage, isSlow: true, needs: 'chromium' },
  script: { run: pending.busyScript, isSlow: true, needs: 'chromium' },
  'previous-release': { run: previousRelease, isSlow: true, needs: 'tap' },
  'odd-user': { run: rules.oddUser },
  relogin: { run: differences.logoutAndLogin },
  'ended-request': { run: differences.endedRequestEndsNothing, isSlow: true },
  'own-device': { run: differences.endingOwnDevice, needs: 'tap' },
  return: { run: differences.returnIsUnconfirmed, isSlow: true },
  'impersonated-transition': { run: differences.impersonationSparesEarlierLogins, isSlow: true },
  'impersonation-address': { run: impersonations.onlyTheLastRecordGetsAddresses, needs: 'tap' },
  'refused-impersonation': { run: impersonations.refusalEndsLaterRecords, isSlow: true },
  'refused-target': { run: impersonations.refusalLeavesNoDeadDevice },
  'refused-copy': { run: impersonations.outdatedCopyEndsNothing },
  'overlapped-return': { run: impersonations.overlappedReturn, needs: 'tap' },
  'abandoned-impersonation': { run: impersonations.abandonedSessionIsEmptied },
  'header-text': { run: differences.headersAreUtf8, isSlow: true },
  'two-applications': { run: devices.twoApplications },
  devices: { run: devices.listOfDevices },
  logout: { run: endings.logout },
  password: { run: endings.passwordChange },
  'two-factor': { run: devices.twoFactors },
  lifetime: { run: devices.lifetime },
  'round-trips': { run: devices.roundTrips, needs: 'tap' },
  control: { run: control },
  'wrong-url': { run: settings.wrongUrl, isSlow: true },
  'wrong-token': { run: settings.wrongToken, isSlow: true },
  'wrong-scope': { run: settings.wrongScope, isSlow: true, needs: 'tap' },
  'old-server': { run: settings.oldServer, isSlow: true, needs: 'redis-server' },
  'stand-in': { run: settings.standIn, isSlow: true },
  'stand-in-production': { run: settings.standInInProduction, isSlow: true },
  'parallel-logins': { run: devices.parallelLogins, isAlone: true },
  thief: { run: thief, isAlone: true },
  // It gives all accounts so far a transition record.
  transition: { run: endings.transition, isAlone: true },
  'failed-command': { run: outages.failedCommand, isSlow: true, isAlone: true, needs: 'tap' },
  failover: { run: outages.failover, isSlow: true, isAlone: true, needs: 'three nodes' },
  'lost-quorum': { run: outages.lostQuorum, isSlow: true, isAlone: true, needs: 'three nodes' },
  'proxy-restart': { run: outages.proxyRestart, isSlow: true, isAlone: true },
};

export interface Variant extends Framework {
  /** Cases that concern this framework alone, such as those of its add-ons, by name. */
  readonly ownCases?: Readonly<Record<string, Case>>;
}

export type NamedCase = Case & { readonly name: string };

/** The variant's own cases come first, because the shared ones end with outages. */
export function casesOf({ ownCases }: Variant): NamedCase[] {
  return Object.entries({ ...ownCases, ...cases }).map(([name, one]) => ({ ...one, name }));
}

export function quickCasesOf(variant: Variant): string[] {
  return casesOf(variant).flatMap(({ name, isSlow }) => (isSlow ? [] : name));
}
