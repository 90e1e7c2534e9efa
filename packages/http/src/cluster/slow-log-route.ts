import { operation } from '../api/operation.ts';
import { integer, text } from '../api/parameter.ts';
import { json } from '../exchange/http-response.ts';

export const slowLogOperation = operation({
  name: 'getSlowLog',
  method: 'GET',
  path: '/v1/slowlog',
  summary: 'Returns the newest slow, large and delayed requests of all nodes; works without a quorum',
  query: { limit: integer, token: text },
  responses: { 'application/json': 'SlowLog' },
  async run({ requester, query: { limit = 10, token = null }, options }) {
    return json((await requester.execute<'slowlog'>({ type: 'slowlog', limit, token, reset: false }, options)).page);
  },
});
