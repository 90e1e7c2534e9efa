import { historyDocument } from '@holdfast/api-json';
import { invalid } from '@holdfast/protocol';
import { operation } from '../api/operation.ts';
import { integer, text } from '../api/parameter.ts';
import { json } from '../exchange/http-response.ts';
import { wallOffsetOf } from './session-response.ts';

export const history = operation({
  name: 'getHistory',
  method: 'GET',
  path: '/v1/history',
  summary: 'Returns when and why the sessions of the required `user` ended, one page at a time',
  query: { user: text, db: integer, prefix: text, limit: integer, cursor: text },
  responses: { 'application/json': 'History' },
  async run({ requester, query: { user, ...selection }, options }) {
    requester.require('read', 'getHistory');
    if (user === undefined) throw invalid('the query parameter user is missing', 'add it, as in /v1/history?user=ann');
    const page = await requester.endedSessions(user, { ...selection, ...options });
    return json(historyDocument(user, page, wallOffsetOf(requester)));
  },
});
