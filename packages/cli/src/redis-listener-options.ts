/** The options of a Redis listener that `start` and `proxy` share. */
import { Option } from 'commander';
import { durationOption, pathOption, usageError } from './parse.ts';

export function clientCaOption(): Option {
  const help = 'require Redis clients to present a certificate from a CA in this file (PEM)';
  return new Option('--redis-client-ca <file>', help).argParser(pathOption('--redis-client-ca'));
}

export function plaintextOption(): Option {
  return new Option('--redis-plaintext', 'let Redis clients on other hosts send tokens and data without TLS');
}

export function idleTimeoutOption(): Option {
  const flag = '--redis-idle-timeout';
  const help =
    'close Redis connections that are idle for this long, except subscribers and blocked clients (default: never)';
  return new Option(`${flag} <duration>`, help).argParser((value) => {
    const timeoutMs = durationOption(flag, 0)(value);
    if (timeoutMs % 1_000 === 0) return timeoutMs;
    throw usageError(`${flag} ${value} is not a whole number of seconds`, 'write it as 300s or 5m');
  });
}
