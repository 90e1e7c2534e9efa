/** Programs that SET each key read from stdin, and print `ok PORT` (of the node used) or `error MESSAGE`. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const debianPackages = [
  'python3-redis',
  'php-cli',
  'php-predis',
  'php-redis',
  'ruby',
  'ruby-redis',
  'golang-go',
  'golang-gopkg-redis.v5-dev',
];

const pathOf = (file: string): string => fileURLToPath(new URL(file, import.meta.url));

export function missingPackages(): readonly string[] {
  return debianPackages.filter((name) => spawnSync('dpkg', ['--status', name]).status !== 0);
}

/** Commands by library; the Sentinel ports follow as arguments. @param directory for compiled programs */
export function clientCommands(
  directory: string,
  jedisClassPath: string | undefined,
): Record<string, readonly string[]> {
  const go = join(directory, 'go-client');
  const env = { ...process.env, GO111MODULE: 'off', GOPATH: '/usr/share/gocode' };
  execFileSync('go', ['build', '-o', go, pathOf('programs/client.go')], { env });
  const node = [process.execPath, ...process.execArgv, pathOf('client-main.ts')];
  return {
    'node-redis-5': [...node, 'redis5'],
    'node-redis-6': [...node, 'redis'],
    'ioredis-5': [...node, 'ioredis'],
    'ioredis-6': [...node, 'ioredis6'],
    'redis-py': ['/usr/bin/python3', pathOf('programs/client.py')],
    Predis: ['php', pathOf('programs/client.php'), 'predis'],
    phpredis: ['php', pathOf('programs/client.php'), 'phpredis'],
    'redis-rb': ['ruby', pathOf('programs/client.rb')],
    'go-redis': [go],
    ...(jedisClassPath !== undefined && { Jedis: ['java', '-cp', jedisClassPath, pathOf('programs/Client.java')] }),
  };
}
