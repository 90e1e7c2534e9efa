/** `key`: manages encryption key files, and shows or rotates the nodes' keys. */
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isRequestError, type KeyReport, RequestError } from '@holdfast/protocol';
import { addKey, createKeyFile, describeStorageFailure, StorageError } from '@holdfast/storage/key-file';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, newCommand, warningsOf, withClient } from '../command.ts';
import type { Io } from '../io.ts';
import { Output, text } from '../output.ts';
import { pathOption, usageError } from '../parse.ts';

const POLL_EVERY_MS = 500;
const POLL_ATTEMPTS_MAX = 12;

interface FileOptions {
  readonly json?: true;
}

export function keyCommand(io: Io): Command {
  const create = newCommand(io, 'create')
    .description("Creates a key file containing one new key. Only the file's owner can read it.")
    .argument('<file>', 'path of the new key file; must not exist', pathOption('the file'))
    .option('--json', 'print the result as JSON')
    .action(async (file: string, options: FileOptions) =>
      printMade(io, file, await usable(createKeyFile(file)), options),
    );
  const add = newCommand(io, 'add')
    .description(
      'Adds a new key to a key file. Nodes that use the file encrypt with it after the next `key rotate`, or their next start.',
    )
    .argument('<file>', 'the key file', pathOption('the file'))
    .option('--json', 'print the result as JSON')
    .action(async (file: string, options: FileOptions) =>
      printMade(io, file, await usable(addKey(file, warningsOf(io, options))), options),
    );
  const rotate = clusterCommand(io, 'rotate')
    .description(
      'Re-encrypts the data of each node with the newest key in its key file, one node at a time and without downtime.',
    )
    .action((options: ClusterOptions) => rotateAll(io, options));
  const status = clusterCommand(io, 'status')
    .description('Prints the encryption keys in use on each node.')
    .action(async (options: ClusterOptions) => {
      const reports: KeyReport[] = [];
      const output = new Output(io, options.json === true);
      const silent = await eachNode(io, options, async (query) => void reports.push(await query(false)));
      for (const [name] of silent) output.hint(`${name} is not responding`);
      printReports(output, reports);
    });
  return newCommand(io, 'key')
    .description('Creates and rotates keys for encryption at rest.')
    .addCommand(create)
    .addCommand(add)
    .addCommand(rotate)
    .addCommand(status);
}

/** Reports storage errors as usage errors, because a problem with the key file is the user's to fix. */
async function usable<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof StorageError ? usageError(describeStorageFailure(error.failure), error.hint) : error;
  }
}

function printMade(io: Io, file: string, keyId: string, options: FileOptions): void {
  const output = new Output(io, options.json === true);
  if (output.json) output.document({ file: resolve(file), keyId });
  else output.line(`key ${keyId} in ${file}`);
}

async function rotateAll(io: Io, options: ClusterOptions): Promise<void> {
  const output = new Output(io, options.json === true);
  const reports: KeyReport[] = [];
  const silent = await eachNode(io, options, async (query) => {
    let report = await query(true);
    if (report.rotation === null) output.hint(`${report.node}: nothing to rotate, because its key file has no new key`);
    for (let shown = ''; isRotating(report); report = await poll(query)) {
      const progress = `${report.node}: ${report.rotation?.phase}, ${report.rotation?.records} records`;
      if (progress !== shown) output.hint(progress);
      shown = progress;
      await sleep(POLL_EVERY_MS);
    }
    const { node, keys, rotation } = report;
    if (rotation?.phase === 'failed') {
      throw new RequestError({ code: 'INTERNAL', problem: `key rotation failed on node ${node}: ${rotation.problem}` });
    }
    if (keys === null || keys.inUse.some((id) => id !== keys.newest)) {
      throw new RequestError({
        code: 'NOT_READY',
        problem: `node ${node} restarted during the rotation; run holdfast key rotate again`,
      });
    }
    output.hint(`${node}: all data is encrypted with key ${keys.newest}`);
    reports.push(report);
  });
  printReports(output, reports);
  if (!output.json) output.hint('backups are not re-encrypted: keep the old keys as long as you keep old backups');
  if (silent.length === 0) return;
  const problem = `these nodes may still use older keys: ${silent.map(([name]) => name).join(', ')}; start them, then rotate again`;
  throw new RequestError({ code: 'UNREACHABLE', addresses: silent.map(([, address]) => address), problem });
}

/** Polls a key rotation, with retries: a node that is re-encrypting its files may time out while the rotation continues. */
async function poll(query: (rotate: boolean) => Promise<KeyReport>): Promise<KeyReport> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await query(false);
    } catch (error) {
      const isBusy = isRequestError(error) && ['TIMEOUT', 'OVERLOADED', 'NOT_READY'].includes(error.code);
      if (!isBusy || attempt === POLL_ATTEMPTS_MAX) throw error;
    }
  }
}

function isRotating({ rotation }: KeyReport): boolean {
  return rotation !== null && rotation.phase !== 'done' && rotation.phase !== 'failed';
}

type NodeAddress = readonly [name: string, address: string];

/**
 * Connects to each node directly, one at a time, and runs `work` against it.
 * @returns the nodes that did not respond
 */
async function eachNode(
  io: Io,
  options: ClusterOptions,
  work: (query: (rotate: boolean) => Promise<KeyReport>) => Promise<void>,
): Promise<readonly NodeAddress[]> {
  const silent: NodeAddress[] = [];
  await withClient(io, options, async (client, _, connectTo) => {
    const { nodes } = await client.execute<'status'>({ type: 'status' });
    // Nodes reported as down are tried too, because a node that has just started reports its peers as down.
    for (const { name, address } of nodes) {
      const direct = await connectTo(address, options.timeout);
      try {
        await work(async (rotate) => {
          const report = await direct.execute<'keys'>({ type: 'keys', rotate });
          if (report.node === name) return report;
          // Another node answered, so treat the intended one as unreachable.
          throw new RequestError({ code: 'UNREACHABLE', addresses: [address], problem: `${name} is not responding` });
        });
      } catch (error) {
        if (!(error instanceof RequestError) || error.code !== 'UNREACHABLE') throw error;
        silent.push([name, address]);
      } finally {
        await direct.close();
      }
    }
  });
  return silent;
}

function printReports(output: Output, reports: readonly KeyReport[]): void {
  if (output.json) {
    const items = reports.map(({ node, keys }) => ({ node, newest: keys?.newest ?? null, inUse: keys?.inUse ?? [] }));
    output.document({ items });
    return;
  }
  output.table(
    ['NODE', 'NEWEST KEY', 'KEYS IN USE'],
    reports.map(({ node, keys }) => [
      text(node),
      text(keys?.newest ?? 'not encrypted'),
      text(keys?.inUse.join(' ') ?? ''),
    ]),
  );
}
