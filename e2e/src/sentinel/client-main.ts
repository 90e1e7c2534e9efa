/** The Node.js clients. Arguments: package, Sentinel ports. */
import { createInterface } from 'node:readline';

interface RedisClient {
  set(key: string, value: string): Promise<unknown>;
  info(section: string): Promise<unknown>;
}

const [library, ...ports] = process.argv.slice(2);
const name = 'mymaster';
const sentinels = ports.map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const ignore = (): void => {};

async function connect(): Promise<RedisClient> {
  const io = { name, sentinels, socketTimeout: 3_000, sentinelCommandTimeout: 1_000 };
  if (library === 'ioredis') return new (await import('ioredis')).Redis(io).on('error', ignore);
  if (library === 'ioredis6') return new (await import('ioredis6')).Redis(io).on('error', ignore);
  const timeouts = { pingInterval: 1_000, socket: { socketTimeout: 3_000 } };
  const options = { name, sentinelRootNodes: sentinels, nodeClientOptions: timeouts, sentinelClientOptions: timeouts };
  if (library === 'redis5') return (await import('redis5')).createSentinel(options).on('error', ignore).connect();
  return (await import('redis')).createSentinel(options).on('error', ignore).connect();
}

const client = await connect();
for await (const key of createInterface({ input: process.stdin })) {
  try {
    await client.set(key, '1');
    console.log(`ok ${/tcp_port:(\d+)/.exec(String(await client.info('server')))?.[1]}`);
  } catch (error) {
    console.log(`error ${error}`);
  }
}
process.exit();
