import { routeOf } from '../api/route-of.ts';
import type { HttpBackend } from '../backend.ts';
import { deviceRoutes } from '../devices/device-routes.ts';
import type { Route } from '../exchange/route.ts';
import { events } from './events.ts';
import { history } from './history.ts';
import { manySessions } from './many-sessions.ts';
import { oneSession } from './one-session.ts';

export function sessionRoutes(backend: HttpBackend): readonly Route[] {
  return [...oneSession, ...manySessions, history, ...deviceRoutes, events].map((operation) =>
    routeOf(operation, backend),
  );
}
