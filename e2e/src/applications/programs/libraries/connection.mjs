const { hostname, port, password } = new URL(process.env.REDIS_URL);
const sentinels = process.env.REDIS_SENTINELS?.split(',').map((host) => ({ host, port: 26379 }));

/** The options of ioredis: the URL, or Valkey's Sentinels. */
export const connection = sentinels
  ? { sentinels, name: 'mymaster', password, sentinelPassword: password }
  : { host: hostname, port: Number(port), password };
