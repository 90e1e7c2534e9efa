/** What running nodes and proxies offer over HTTP and the Redis protocol. */
import { Redis } from 'ioredis';
import type { Offer } from './offer.ts';

type Json = ReturnType<typeof JSON.parse>;

/** The routes outside the API, and the name, type and labels of each metric. */
export async function addEndpoints(offer: Offer, server: string, origin: string): Promise<void> {
  for (const path of ['/', '/livez', '/readyz', '/metrics', '/v1/openapi.json']) {
    const response = await fetch(origin + path);
    await response.arrayBuffer();
    if (response.status !== 404) offer.add(`http ${server} GET ${path}`);
  }
  // A parameter that is unknown would be ignored.
  for (const name of ['probe', 'voter']) {
    const response = await fetch(`${origin}/readyz?${name}=wrong`);
    await response.arrayBuffer();
    if (response.status === 400) offer.add(`http ${server} GET /readyz query ${name}`);
  }
  const page = await (await fetch(`${origin}/metrics`)).text();
  for (const [, name, type, samples = ''] of page.matchAll(/^# TYPE (\w+) (\w+)\n((?:\w.*\n)*)/gm)) {
    offer.add(`metric ${server} ${name} ${type}`);
    if (samples === '') offer.cannotObserve(`metric ${server} ${name} label `);
    for (const [, label] of samples.matchAll(/[{,](\w+)="/g)) offer.add(`metric ${server} ${name} label ${label}`);
  }
}

/** The routes of the API, with their parameters, statuses and fields, as the node's OpenAPI document has them. */
export async function addApi(offer: Offer, origin: string): Promise<void> {
  const document: Json = await (await fetch(`${origin}/v1/openapi.json`)).json();
  const resolved = (part: Json): Json =>
    part.$ref === undefined
      ? part
      : part.$ref
          .split('/')
          .slice(1)
          .reduce((parent: Json, name: string) => parent[name], document);
  const addSchema = (path: string, reference: Json): void => {
    const { properties = {}, items, allOf = [], anyOf = [], oneOf = [], enum: values = [] } = resolved(reference);
    for (const value of values) offer.add(`${path} = ${value}`);
    for (const part of [...allOf, ...anyOf, ...oneOf]) addSchema(path, part);
    if (items !== undefined) addSchema(`${path}[]`, items);
    for (const [name, schema] of Object.entries(properties)) {
      offer.add(`${path}.${name}`);
      addSchema(`${path}.${name}`, schema);
    }
  };
  const addBody = (path: string, reference: Json = {}): void => {
    const { content = {}, headers = {} } = resolved(reference);
    for (const name of Object.keys(headers)) offer.add(`${path} header ${name}`);
    for (const [type, { schema = {} }] of Object.entries<Json>(content)) {
      offer.add(`${path} as ${type}`);
      addSchema(`${path} body`, schema);
    }
  };
  for (const [path, methods] of Object.entries<Json>(document.paths)) {
    for (const [method, { parameters = [], requestBody, responses }] of Object.entries<Json>(methods)) {
      const route = `http node ${method.toUpperCase()} ${path}`;
      offer.add(route);
      for (const { in: location, name } of parameters.map(resolved)) offer.add(`${route} ${location} ${name}`);
      addBody(`${route} request`, requestBody);
      for (const [status, response] of Object.entries(responses)) {
        offer.add(`${route} ${status}`);
        // All routes have the same errors.
        addBody(/^[23]/.test(status) ? `${route} ${status}` : 'http node error', response);
      }
    }
  }
}

/** Commands, the subcommands that their help lists, and the fields of `INFO`. */
export async function addRedis(offer: Offer, server: string, port: number): Promise<void> {
  const redis = new Redis(port, '127.0.0.1', { enableReadyCheck: false });
  using _ = { [Symbol.dispose]: () => redis.disconnect() };
  const linesOf = async (name: string, ...words: string[]): Promise<string[]> => {
    const reply = await redis.call(name, ...words).catch(() => []);
    return Array.isArray(reply) ? reply : [];
  };
  for (const name of await linesOf('COMMAND', 'LIST')) offer.add(`redis ${server} ${name.toUpperCase()}`);
  for (const name of 'ACL CLIENT CLUSTER COMMAND CONFIG FUNCTION MEMORY OBJECT PUBSUB SCRIPT SENTINEL SLOWLOG'.split(
    ' ',
  )) {
    for (const line of (await linesOf(name, 'HELP')).slice(1)) {
      const [word] = /^[A-Z][A-Z_-]+\b/.exec(line) ?? [];
      if (word !== undefined) offer.add(`redis ${server} ${name} ${word}`);
    }
  }
  // Numbered lines, such as those of databases and replicas, come and go.
  for (const [field] of (await redis.info()).matchAll(/^(?!errorstat_)\w+[a-z](?=:)/gm)) {
    offer.add(`redis ${server} INFO ${field}`);
  }
}
