import { type FilterTime, historyDocument, historySinceDocument, inLogTime, parseFilterTime } from '@holdfast/api-json';
import { invalid } from '@holdfast/protocol';
import { operation } from '../api/operation.ts';
import { integer, type Parameter, text, texts } from '../api/parameter.ts';
import { json } from '../exchange/http-response.ts';
import { wallOffsetOf } from './session-response.ts';

const time: Parameter<FilterTime> = {
  schema: text.schema,
  read: (given, name) => parseFilterTime(text.read(given, name), 'createdAfter', name),
};

export const history = operation({
  name: 'getHistory',
  method: 'GET',
  path: '/v1/history',
  summary:
    'Returns when and why the sessions of a `user` ended, or those of all users `since` a time, one page at a time',
  query: {
    user: text,
    db: integer,
    prefix: text,
    limit: integer,
    cursor: text,
    since: time,
    endedBy: texts,
    notEndedBy: texts,
  },
  responses: { 'application/json': 'History' },
  async run({ requester, query: { user, since, endedBy: by, notEndedBy: notBy, ...selection }, options }) {
    requester.require('read', 'getHistory');
    if (since !== undefined) {
      const nowMs = (): number => requester.service.clusterNowMs();
      const { createdAfter = 0 } = inLogTime({ createdAfter: since }, wallOffsetOf(requester), nowMs);
      const page = await requester.endedSessionsSince(createdAfter, { user, by, notBy, ...selection, ...options });
      return json(historySinceDocument(user, page, wallOffsetOf(requester)));
    }
    if (by !== undefined || notBy !== undefined)
      throw invalid('endedBy and notEndedBy require since', 'add it, as in /v1/history?since=7d');
    if (user === undefined)
      throw invalid('the query parameter user is missing', 'add it, as in /v1/history?user=ann, or use since');
    const page = await requester.endedSessions(user, { ...selection, ...options });
    return json(historyDocument(user, page, wallOffsetOf(requester)));
  },
});
