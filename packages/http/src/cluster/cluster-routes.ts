import { routeOf } from '../api/route-of.ts';
import type { HttpBackend } from '../backend.ts';
import { json } from '../exchange/http-response.ts';
import type { Description, Route } from '../exchange/route.ts';
import { ref } from '../openapi/schema.ts';
import { OverviewFeed } from './overview-feed.ts';
import { slowLogOperation } from './slow-log-route.ts';

/** Routes that return the cluster overview, stream it every second, and return the slow log. */
export function clusterRoutes(backend: HttpBackend): readonly Route[] {
  const feed = new OverviewFeed(backend);
  return [
    {
      method: 'GET',
      path: '/v1/cluster',
      access: 'members',
      description: described(
        'getCluster',
        'Returns the status and health of the cluster; works without a quorum',
        'application/json',
      ),
      handle({ requester }) {
        requester.require('monitor', 'overview', 'all');
        return json(backend.overview());
      },
    },
    {
      method: 'GET',
      path: '/v1/cluster/stream',
      access: 'members',
      description: described('followCluster', 'Streams the cluster overview once per second', 'text/event-stream'),
      handle({ requester, signal }) {
        requester.require('monitor', 'overview', 'all');
        return {
          status: 200,
          // `x-accel-buffering` stops reverse proxies from buffering the events.
          headers: { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' },
          body: feed.follow(signal),
        };
      },
    },
    routeOf(slowLogOperation, backend),
  ];
}

function described(operationId: string, summary: string, type: string): Description {
  return {
    operationId,
    summary,
    responses: {
      200: { description: 'Done', content: { [type]: { schema: ref('Overview') } } },
      default: { $ref: '#/components/responses/Failed' },
    },
  };
}
