/** Fills a release, and measures the memory of the pods that copy its sessions. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { Client } from '@holdfast/client';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { mebibytes } from '../stress-tests/output.ts';
import type { Workspace } from './workspace.ts';

const SESSION_BYTES = 512;
const BATCH = 125;

/** It writes as fast as it can, and so repeats what the nodes refuse. */
export async function fill(user: Workspace, sessions: number): Promise<void> {
  const client = new Client({ nodes: [`${user.service}:7400`], token: await user.tokenIn('web-holdfast') });
  await inParallel(Math.ceil(sessions / BATCH), 4, (batch) => {
    const thenDo = Array.from({ length: Math.min(BATCH, sessions - batch * BATCH) }, (_, index) => ({
      type: 'store' as const,
      id: `filler:${batch * BATCH + index}`,
      data: randomBytes((SESSION_BYTES * 3) / 4).toString('base64'),
    }));
    return until('the sessions are stored', () => client.txn({ thenDo }).catch(() => false), 60_000);
  }).finally(() => client.close());
}

/** The lab's containers are processes of this machine. */
function peakResidentBytes(pid: string, containers: readonly string[]): number {
  try {
    const groups = readFileSync(`/proc/${pid}/cgroup`, 'utf8');
    if (!containers.some((id) => groups.includes(id))) return 0;
    return Number(/^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) * 1_024;
  } catch {
    // The process has ended.
    return 0;
  }
}

/**
 * Runs a script, during which no pod of that part of the chart may fail, because a Job's second try would hide it.
 * @returns the script's output, and the peak memory of the part's largest process
 */
export async function withinMemoryLimit(user: Workspace, part: string, script: string): Promise<[string, string]> {
  const output = user.run(script);
  let peakBytes = 0;
  while ((await Promise.race([output, sleep(1_000)])) === undefined) {
    const containers: string[] = [];
    for (const { spec, status } of await user.pods(`app.kubernetes.io/name=holdfast-${part}`)) {
      for (const { name, resources } of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])])
        assert.ok(resources?.limits?.memory !== undefined, `${name} has no memory limit`);
      for (const { name, containerID, state } of [
        ...(status?.initContainerStatuses ?? []),
        ...(status?.containerStatuses ?? []),
      ]) {
        assert.equal(state?.terminated?.reason ?? 'Completed', 'Completed', `${name}: ${JSON.stringify(state)}`);
        if (containerID !== undefined) containers.push(containerID.replace('containerd://', ''));
      }
    }
    const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
    peakBytes = Math.max(peakBytes, ...pids.map((pid) => peakResidentBytes(pid, containers)));
  }
  return [await output, mebibytes(peakBytes)];
}
