/** The thief is a second browser with a copy of the user's cookies. */
import { inParallel } from '../../../../test-kit/src/waiting.ts';
import { type Account, remembered } from '../app.ts';
import type { Browser } from '../browser.ts';
import type { Site } from '../site.ts';

const routes = ['keep/stolen', 'renew', 'again', 'others'] as const;
/** Each round holds one request, and a PHP server has six workers. */
export const CONCURRENCY = 4;

type Deletion = (ann: Account) => Promise<unknown>;

/** Requests the route again and again, until `meanwhile` has ended. Resolves to the cookies of the last few responses. */
async function besideLoop(site: Site, thief: Browser, route: string, meanwhile: () => Promise<unknown>) {
  const [, second] = await site.pair();
  const seen: Browser[] = [];
  let isOver = false;
  const request = async (): Promise<void> => {
    await second.send(thief, route);
    seen.push(thief.copy());
  };
  await request();
  const loop = (async () => {
    while (!isOver) await request();
  })();
  loop.catch(() => {});
  await meanwhile().finally(() => {
    isOver = true;
  });
  await loop;
  return seen.slice(-2);
}

/**
 * Ann has three devices, one of them remembered. The thief keeps a slow request waiting with one device's cookies, and a loop running
 * with another's. Sixteen rounds have each pair of routes. Ann logs in again before the slow request continues.
 */
async function round(site: Site, index: number, deleteUser: Deletion): Promise<void> {
  const [first, second] = await site.pair();
  const [ann, bob] = await Promise.all([first.register(), second.register('bob')]);
  const [phone, laptop, tablet, bobs] = await Promise.all([
    first.logIn(ann, remembered),
    second.logIn(ann),
    first.logIn(ann),
    second.logIn(bob),
  ]);
  const stolen = [phone.copy(), laptop.copy(), tablet.copy()];
  const [slowRoute = '', loopRoute = ''] = [index, index + Math.floor(index / 4)].map(
    (at) => routes[at % routes.length],
  );
  const [slow, looping] =
    Math.floor(index / 2) % 3 === 0 ? [laptop.copy(), phone.copy()] : [phone.copy(), laptop.copy()];
  await site.hold(slow, slowRoute, async () => {
    stolen.push(...(await besideLoop(site, looping, loopRoute, () => deleteUser(ann))));
    await second.logIn(ann, remembered, phone);
  });
  await site.assertOut([slow, ...stolen], `a cookie works after a slow /${slowRoute} and a loop of /${loopRoute}`);
  await site.assertIn(phone, ann, `a slow /${slowRoute} logged the owner out again`);
  await site.assertIn(bobs, bob, 'Bob was logged out');
}

export async function thief(site: Site, rounds: number): Promise<string> {
  // The command is slow to start, so the other rounds send its request directly.
  const byCommand: Deletion = ({ id }) => site.deleteByCommand(id);
  const errors: unknown[] = [];
  await inParallel(rounds, site.framework.concurrency ?? CONCURRENCY, async (index) => {
    if (errors.length > 0) return;
    await round(site, index, index === 0 ? byCommand : (ann) => site.deleteUser(ann)).catch((error) =>
      errors.push(error),
    );
  });
  if (errors.length > 0) throw errors[0];
  return `no cookie works in ${rounds} of ${rounds} rounds`;
}

/** Without the deletion, each of the thief's requests leaves him logged in, so the rounds can fail. */
export async function control(site: Site): Promise<void> {
  const [first] = await site.pair();
  for (const route of routes) {
    const ann = await first.register();
    const stolen = (await first.logIn(ann, remembered)).copy();
    await site.hold(stolen, route, async () => {});
    await besideLoop(site, stolen, route, async () => {});
    await site.assertIn(stolen, ann, `/${route} logs the thief out without a deletion`);
  }
}
