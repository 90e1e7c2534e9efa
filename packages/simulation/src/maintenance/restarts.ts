/** Restarts nodes as the manual says, and checks what an approval by `drain --wait` promises. */
import { describe, encodeValue, type Request, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { installed, type Target } from '../faults/fault.ts';
import { Violation } from '../invariants/violation.ts';
import { ClientProcess } from '../workload/native-client.ts';
import { drain } from './commands.ts';

/**
 * How long to wait between stopping a node and trying a write without it. A leader needs up to two seconds to notice that
 * the remaining voters lack disk space, so an earlier write could succeed although the stop was not safe.
 */
const NOTICE_MS = 2_500;
const WRITE_WITHIN_MS = 20_000;
const ATTEMPT_MS = 2_000;
const POLL_MS = 100;
const ID = 'written during maintenance';

export const deletion: Request = { type: 'delete', ids: [ID] };

export function storeOf(sizeBytes: number): Request {
  return storeCommand(ID, encodeValue('x'.repeat(sizeBytes)), {});
}

export interface RestartOptions {
  /** The write that must succeed while the node is stopped. */
  readonly write?: Request;
  /** Runs between the approval and the stop. */
  readonly onApproved?: () => unknown;
  readonly mayBeRefused?: boolean;
}

/** Drains and stops a node, and starts it again only when a write has succeeded without it. */
export async function restart(target: Target, machine: Machine, options: RestartOptions = {}): Promise<void> {
  const { world } = target;
  const outcome = await drain(target, machine);
  if (!outcome.ok) {
    if (options.mayBeRefused) return;
    throw new Violation('a safe stop is approved', `${machine.name}: ${describe(outcome.failure)}`);
  }
  const { service } = machine;
  machine.service = () => undefined;
  await options.onApproved?.();
  await machine.stop();
  await world.scheduler.sleep(NOTICE_MS);
  const others = installed(target).filter((other) => other !== machine);
  for (const deadlineMs = world.scheduler.nowMs + WRITE_WITHIN_MS; ; await world.scheduler.sleep(POLL_MS)) {
    const problem = await tryWrite(target, others, options.write ?? storeOf(1));
    if (problem === undefined) break;
    if (world.scheduler.nowMs > deadlineMs)
      throw new Violation('a write succeeds after an approved stop', `without ${machine.name}: ${problem}`);
  }
  world.counts.approvedStops += 1;
  machine.service = service;
  machine.start();
}

export async function restartAll(
  target: Target,
  machines: readonly Machine[],
  options?: RestartOptions,
): Promise<void> {
  await Promise.all(machines.map((machine) => restart(target, machine, options)));
}

/** @returns why the write failed, if it did */
export async function tryWrite(
  { world }: Target,
  through: readonly Machine[],
  write: Request,
): Promise<string | undefined> {
  const client = new ClientProcess(world, through);
  const outcome = await client.call(write, ATTEMPT_MS);
  client.close();
  return outcome.ok ? undefined : describe(outcome.failure);
}

export async function until({ world }: Target, isSo: () => boolean): Promise<void> {
  while (!isSo()) await world.scheduler.sleep(POLL_MS);
}
