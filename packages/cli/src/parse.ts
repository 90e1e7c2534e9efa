/** Parsers for command line values. All of them report invalid input as VALIDATION errors. */
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import {
  type FilterTime,
  parseDurationMs,
  parseFilterTime,
  parseSizeBytes,
  parseTimeMs,
  type TimeName,
} from '@holdfast/api-json';
import { pathProblem } from '@holdfast/base';
import { limits, mistakenTime, RequestError } from '@holdfast/protocol';
import { parseHostPort } from '@holdfast/transport/host-port';

export function usageError(problem: string, hint: string): RequestError {
  return new RequestError({ code: 'VALIDATION', problem, hint });
}

export function integerOption(name: string, min: number, max: number): (value: string) => number {
  return (value) => {
    const parsed = /^\d{1,16}$/.test(value) ? Number(value) : Number.NaN;
    if (Number.isSafeInteger(parsed) && parsed >= min && parsed <= max) return parsed;
    throw usageError(`${name} ${value} is not valid`, `specify an integer from ${min} to ${max}`);
  };
}

export function durationOption(name: string, minMs: number): (value: string) => number {
  return (value) => {
    // `parseDurationMs` would report a minus sign as a syntax error. Use -1 to get the clearer range error below.
    const durationMs = value.startsWith('-') ? -1 : parseDurationMs(value, name);
    if (durationMs >= minMs && durationMs <= limits.ttlMsMax) return durationMs;
    const problem =
      durationMs < minMs ? (minMs > 0 ? 'must be greater than 0' : 'must not be negative') : 'is too long';
    throw usageError(`${name} ${value}: the duration ${problem}`, 'write it as 500ms, 30s, 15m, 12h or 7d');
  };
}

export function sizeOption(name: string): (value: string) => number {
  return (value) => parseSizeBytes(value, name);
}

/** A point in time: ISO-8601 (UTC when it names no zone), or milliseconds since 1970. */
export function timeOption(name: string): (value: string) => number {
  return (value) => parseTimeMs(typedTime(value, name), name);
}

/** Like `timeOption`, for a condition, which may also take a duration before now. */
export function filterTimeOption(name: string, condition: TimeName): (value: string) => FilterTime {
  return (value) => parseFilterTime(typedTime(value, name), condition, name);
}

/** A program may mean "always" by 1, but a person has left out a unit. */
function typedTime(value: string, name: string): string {
  if (/^0*1$/.test(value)) throw mistakenTime(value, name);
  return value;
}

export function collect(value: string, before: readonly string[] | undefined): string[] {
  return [...(before ?? []), value];
}

/** A list of addresses, given with commas or by repeating the flag. */
export function addressesOption(name: string): (value: string, before: readonly string[] | undefined) => string[] {
  return (value, before = []) => [...before, ...addressList(name, value)];
}

/**
 * Collects the values of `--node`. A script may repeat it to override a default, so an invalid value is dropped if another
 * follows. The caller validates the rest.
 */
export function nodesOption(value: string, before: readonly string[] = []): string[] {
  const nodes = isAddressList(value) ? addressList('--node', value) : [value];
  return [...before.filter(isAddressList), ...nodes];
}

/** Addresses of nodes, separated by commas. */
export function addressList(name: string, value: string): string[] {
  return value.split(',').map((part) => address(name, part.trim()));
}

/** Validates a `host:port` or a multiaddr, and returns it unchanged. */
export function address(name: string, value: string): string {
  if (isAddress(value)) return value;
  throw notAnAddress(name, value);
}

/** Whether `addressList` accepts the value. */
export function isAddressList(value: string): boolean {
  return value.split(',').every((part) => isAddress(part.trim()));
}

function isAddress(value: string): boolean {
  return value.startsWith('/')
    ? /^\/(ip4|ip6|dns|dns4|dns6)\/[^/\s]+\/tcp\/\d{1,5}(\/p2p\/[1-9A-HJ-NP-Za-km-z]+)?$/.test(value)
    : isHostPort(value, 1);
}

/** An address to listen on: `host:port`, port 0 for a free one. */
export function listenAddress(name: string): (value: string) => string {
  return (value) => {
    if (isHostPort(value, 0)) return value;
    throw notAnAddress(name, value);
  };
}

/** Builds the error for an invalid address, suggesting the intended one if possible. */
function notAnAddress(name: string, value: string): RequestError {
  const bare = value.replace(/^[a-z]+:\/\//i, '').replace(/\/$/, '');
  const port = /^:?(\d{1,5})$/.exec(bare)?.[1];
  const likely = [`127.0.0.1:${port}`, bare, `${bare}:7400`].find((one) => isHostPort(one, 1));
  const every = name === '--listen' && value.startsWith(':') ? `, or 0.0.0.0${value} for all interfaces` : '';
  const example = likely === undefined ? 'such as 127.0.0.1:7400' : `such as ${likely}${every}`;
  return usageError(`${name} "${value}" is not an address`, `write it as HOST:PORT, ${example}`);
}

/**
 * Rejects URLs and other values that do not look like local paths. A path that exists is accepted anyway, because data
 * may already be stored there.
 */
export function pathOption(name: string): (value: string) => string {
  return (value) => {
    if (existsSync(value)) return value;
    if (value === '') throw usageError(`${name} is empty`, 'specify a path; check for an unset shell variable');
    const problem = pathProblem(value);
    if (problem === undefined) {
      if (!/^~[^/]*(\/|$)/.test(value)) return value;
      throw usageError(`${name} ${value}: the shell did not expand ~`, 'write "$HOME/…"');
    }
    if (value === '-' && /-(file|cert|key|ca)$/.test(name)) {
      const hint = name === '--from-file' ? 'to read a pipe, specify /dev/stdin' : 'specify the path of a file';
      throw usageError(`${name} does not take - for standard input`, hint);
    }
    throw usageError(`${name}: ${problem}`, 'specify a local path; a tool such as rclone copies to remote storage');
  };
}

function isHostPort(value: string, portMin: number): boolean {
  try {
    const { host, port } = parseHostPort(value);
    // Digits and dots that are not an IPv4 address are a typo, not a host name.
    return port >= portMin && (isIP(host) !== 0 || !/^[\d.]+$/.test(host));
  } catch {
    return false;
  }
}

/** Leaves out the options that were not given. */
export function definedOf<T extends object>(values: T) {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]?: Exclude<T[K], undefined> };
}
