/** The dashboard, in the browser. */
import { ClusterFeed } from './feeds/cluster-feed.ts';
import { isHelpdesk, login } from './feeds/rights.ts';
import { moveByArrows } from './markup/arrows.ts';
import { duration } from './markup/format.ts';
import { showHints } from './markup/hints.ts';
import { drawWith, redraw } from './markup/redraw.ts';
import { show } from './markup/show.ts';
import { type Child, vnode } from './markup/vnode.ts';
import { type Address, readAddress } from './pages/address.ts';
import { backupsPage } from './pages/backups.ts';
import { eventsPage } from './pages/events.ts';
import { findUserPage } from './pages/find-user.ts';
import { incompleteLinkPage } from './pages/incomplete-link.ts';
import { logInAgainPage } from './pages/log-in-again.ts';
import { overviewPage } from './pages/overview.ts';
import type { Page } from './pages/page.ts';
import { sessionPage } from './pages/session.ts';
import { sessionsPage } from './pages/sessions.ts';
import { slowLogPage } from './pages/slow-log.ts';
import { userPage } from './pages/user.ts';
import { tabIcon } from './parts/tab-icon.ts';
import { bannerOf, verdict } from './parts/verdict.ts';

const links = [
  ['', 'Overview'],
  ['sessions', 'Sessions'],
  ['slowlog', 'Slow log'],
  ['backups', 'Backups'],
  ['events', 'Events'],
] as const;

/** The pages that a helpdesk, or another token with a scope, may see. */
const limitedPages: readonly string[] = isHelpdesk ? ['sessions'] : ['sessions', 'events'];
const SCOPE_NOTE = 'Your token has a scope, so you see only the sessions within it, and not the cluster’s health.';

const feed = new ClusterFeed();
let address = allowedAddress();
let page = pageOf(address);

function pageOf({ name, id, query, isIncomplete }: Address): Page {
  if (login.signal.aborted) return logInAgainPage;
  if (isIncomplete) return incompleteLinkPage;
  if (id !== undefined) return isHelpdesk ? findUserPage(query) : sessionPage(id);
  if (name === 'sessions') {
    const { user, db, application, prefix, ...others } = Object.fromEntries(query);
    // A helpdesk may not search by prefix, and a page without that condition would log out more than its link meant.
    const isOfUser = user !== undefined && Object.keys(others).length === 0 && !(isHelpdesk && prefix);
    if (!isOfUser) return isHelpdesk ? findUserPage(query) : sessionsPage(query);
    return userPage({ user, ...(db && { db }), ...(application && { application }), ...(prefix && { prefix }) });
  }
  if (name === 'slowlog') return slowLogPage(query);
  if (name === 'backups') return backupsPage;
  return name === 'events' ? eventsPage(query) : overviewPage;
}

/** Replaces an address that the token may not see. */
function allowedAddress(): Address {
  if (feed.isOff && !limitedPages.includes(readAddress().name)) history.replaceState({}, '', '#/sessions');
  return readAddress();
}

function navigate(): void {
  page.leave?.();
  address = allowedAddress();
  page = pageOf(address);
}

function draw(): void {
  if (feed.isOff && !limitedPages.includes(address.name)) navigate();
  const isOverview = page === overviewPage;
  const { level, title } = bannerOf(feed);
  const hasHealth = !feed.isOff && page !== logInAgainPage;
  document.title = `${level === 'good' || !hasHealth ? '' : `${title} · `}${page.title} · Holdfast`;
  tabIcon(hasHealth ? level : 'unknown');
  const root = document.getElementById('page') as HTMLElement;
  if (page === logInAgainPage) {
    show(root, [vnode('main', {}, ...page.draw(feed))]);
    return;
  }
  show(root, [
    header(),
    vnode(
      'main',
      { 'data-old': feed.isOld && feed.overview !== undefined },
      feed.isOff ? !isHelpdesk && vnode('p', { class: 'below' }, SCOPE_NOTE) : verdict(feed, isOverview),
      ...page.draw(feed),
    ),
  ]);
}

function header(): Child {
  const { overview, isOld, ageMs } = feed;
  const current = links.some(([name]) => name === address.name) ? address.name : '';
  return vnode(
    'header',
    {},
    vnode('a', { class: 'brand', href: '#/' }, 'Holdfast'),
    overview !== undefined &&
      vnode('span', { class: 'cluster', 'data-hint': `cluster ${overview.clusterId}` }, overview.clusterId.slice(0, 8)),
    vnode(
      'nav',
      { 'aria-label': 'Pages' },
      ...links
        .filter(([name]) => !feed.isOff || limitedPages.includes(name))
        .map(([name, label]) => vnode('a', { href: `#/${name}`, 'aria-current': name === current && 'page' }, label)),
    ),
    overview !== undefined &&
      vnode('span', { class: 'told' }, `reported by ${overview.toldBy}${isOld ? ` ${duration(ageMs)} ago` : ''}`),
  );
}

addEventListener('popstate', () => {
  navigate();
  draw();
  // Move keyboard and screen reader users to the top of the new page.
  scrollTo(0, 0);
  document.querySelector<HTMLElement>('h1')?.focus({ preventScroll: true });
});

login.signal.addEventListener('abort', () => {
  navigate();
  draw();
});

drawWith(draw);
showHints(document.getElementById('hint') as HTMLElement);
moveByArrows();
redraw();
void feed.follow();
// Displayed ages must advance even when no update arrives.
setInterval(redraw, 1_000);
