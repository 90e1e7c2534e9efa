import type { HoldfastSessionStorage } from '../src/index.ts';

/**
 * The loaders of an application: `/login/NAME`, `/logout`, `/slow/FIELD`, which sets the field once `hold` resolves,
 * and `/careless`, which awaits nothing. Every response has the session's data.
 */
export function serveReactRouter(
  { getSession, commitSession, destroySession, regenerateSession, destroyByUser }: HoldfastSessionStorage,
  hold: (field: string) => Promise<void> = async () => {},
): (request: Request) => Promise<Response> {
  async function load(request: Request): Promise<Response> {
    const [, page, name = ''] = new URL(request.url).pathname.split('/');
    if (page === 'careless') void destroyByUser('nobody');
    let session = await getSession(request.headers.get('Cookie'));
    if (page === 'logout') return Response.json({}, { headers: { 'Set-Cookie': await destroySession(session) } });
    if (page === 'login') {
      session = await regenerateSession(session);
      session.set('user', name);
    } else if (page === 'slow') {
      await hold(name);
      session.set(name, 1);
    } else return Response.json(session.data);
    return Response.json(session.data, { headers: { 'Set-Cookie': await commitSession(session) } });
  }
  return (request) => load(request).catch(() => Response.json({}, { status: 503 }));
}
