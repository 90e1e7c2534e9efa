/** Runs command lines as an operator pastes them from a message. */
import assert from 'node:assert/strict';
import type { CheckFinding, HealthCheck } from '../../../packages/protocol/src/index.ts';
import { type ClusterProcess, command } from '../cluster-process.ts';
import { runProgram } from '../program.ts';

/** @returns what the shell line has printed, on both streams */
export async function paste(cluster: ClusterProcess, line: string): Promise<string> {
  const env = { ...process.env, NODE: process.execPath, COMMAND: command, NODES: cluster.addresses.join() };
  const script = `holdfast() { "$NODE" "$COMMAND" "$@" --node "$NODES" --timeout 2m; }; ${line}`;
  // Without npm's variable, messages name the command `holdfast`.
  const { code, stdout, stderr } = await runProgram(['sh', '-c', script], {
    env: { ...env, npm_lifecycle_script: '' },
  });
  assert.equal(code, 0, `${line}: ${stdout}${stderr}`);
  return stdout + stderr;
}

/** The command line at the end of the first message that matches. */
export function adviceIn(output: string, message: RegExp): string {
  const line = output.split('\n').find((each) => message.test(each));
  return /run: (holdfast .*)$/.exec(line ?? '')?.[1] ?? assert.fail(`no advice for ${message} in: ${output}`);
}

/** What `doctor` says about policies. Its other checks may warn on a busy machine. */
export async function policyFindings(cluster: ClusterProcess): Promise<readonly CheckFinding[]> {
  const { checks }: { checks: HealthCheck[] } = JSON.parse(await paste(cluster, 'holdfast doctor --json || true'));
  return checks.find(({ name }) => name === 'policies')?.findings ?? assert.fail('doctor has no check of policies');
}
