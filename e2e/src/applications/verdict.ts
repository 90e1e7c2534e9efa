/** Which findings fail a cell of the matrix. */
import { type EventName, outages } from './events.ts';
import { isProxied, type Route } from './recipes.ts';
import type { Stack } from './stacks.ts';
import type { Findings } from './visitor.ts';

interface Subject {
  readonly stack: Stack;
  readonly route: Route;
}

export interface Fault {
  readonly step: string;
  readonly fault: string;
}

/** A library that gives up on a connection may send its command again, and misses events until it has reconnected. */
const inAnyOutage = ['increment doubled', 'event missed'];

/** Through the proxy, only an outage may fail a request. Through the other routes, an unplanned fault may too. */
export function mayFailRequests({ stack, route }: Subject, event: EventName): boolean {
  if (outages.includes(event)) return true;
  if (isProxied(route) || (stack.isSeamless && route !== 'defaults')) return false;
  return !['calm', 'drain', 'clocks'].includes(event);
}

/** Whether the fault is the library's limitation, which the same library must then show on Valkey. */
export function isLimitation({ stack: { limitation }, route }: Subject, { step, fault }: Fault): boolean {
  return limitation?.route === route && limitation.fault === fault && [step, 'calm'].includes(limitation.event);
}

/** Whether the manual says that the fault occurs. */
export function isDocumented({ stack, route }: Subject, { step, fault }: Fault): boolean {
  if (route === 'defaults') return true;
  return isProxied(route) && outages.includes(step) && [...inAnyOutage, ...(stack.inOutage ?? [])].includes(fault);
}

/** The same for restarts of a proxy behind a held socket, in which its slowest request took `slowestMs`. */
export function isDocumentedInRestart(subject: Subject, fault: string, slowestMs: number): boolean {
  const { timeoutMs = Number.POSITIVE_INFINITY, inOutage = [], onClose = [] } = subject.stack;
  if (onClose.includes(fault)) return true;
  if (slowestMs >= timeoutMs && ['requests fail', ...inOutage].includes(fault)) return true;
  return fault === 'event missed' || isLimitation(subject, { step: 'calm', fault });
}

/**
 * Returns a further fault, which nothing above excuses on a judged route, for each one that has occurred too often.
 * Each interruption may affect each request in progress once.
 */
export function excessiveFaults(
  {
    stack,
    concurrency,
    findings,
  }: { readonly stack: Stack; readonly concurrency: number; readonly findings: Findings },
  interruptions: number,
): string[] {
  const { faults, failures, events, served } = findings;
  const inProgress = concurrency * interruptions;
  const countOf = (fault: string): number =>
    fault === 'requests fail' ? failures.length : faults.filter((one) => one === fault).length;
  const limitOf = (fault: string): number => {
    // These last as long as their cause, so they may affect up to half of the events or requests.
    if (fault === 'event missed') return Math.max(inProgress, events);
    if (stack.inOutage?.includes(fault)) return Math.max(inProgress, served >> 1);
    // A cell increments one counter at a time.
    return fault === 'increment doubled' ? interruptions : inProgress;
  };
  return [...new Set(faults)]
    .filter((fault) => countOf(fault) > limitOf(fault))
    .map((fault) => `${fault} more than ${limitOf(fault)} times`);
}
