/** Describes native and HTTP requests for the slow log. */
import { type Answers, definitionOf, definitionOfCode, type Operation, type Request } from '@holdfast/protocol';

/**
 * A proxy's batches of Redis commands access sessions, but their operation definitions declare no keys, because each
 * command is authorized separately.
 */
function isRedisBatch(operation: string): boolean {
  return operation === 'redis-read' || operation === 'redis-write';
}

/** Only requests on sessions are logged. A watch waits by design, and administration is in the audit log. */
export function belongsInSlowLog(operationCode: number): boolean {
  const definition = definitionOfCode(operationCode);
  if (definition === undefined || definition.kind === 'system write' || definition.type === 'watch') return false;
  if (isRedisBatch(definition.type)) return true;
  return definition.keys === 'named' || definition.keys === 'filter' || definition.keys === 'user';
}

/** The first ID that a request names, or the prefix that it scans. */
export function firstIdOf(request: Request): string | undefined {
  const definition = definitionOf(request.type);
  const [id] = definition.kind === 'system write' ? [] : (definition.idsOf?.(request) ?? []);
  return id ?? ('filter' in request ? request.filter.prefix : undefined);
}

/** The size of the data and listed IDs in a response. Operations not named here count as 0. */
export function dataBytes(operation: Operation, response: object): number {
  if (operation === 'get' || operation === 'take') return (response as Answers['get']).data.length;
  if (isRedisBatch(operation)) return (response as Answers['redis-read' | 'redis-write']).output?.length ?? 0;
  if (operation === 'redis-get')
    return (response as Answers['redis-get']).values.reduce((sum, data) => sum + (data?.length ?? 0), 0);
  if (operation !== 'list') return 0;
  return (response as Answers['list']).items.reduce((sum, { id, data }) => sum + id.length + (data?.length ?? 0), 0);
}
