/** `@holdfast/redis/proxy`: internals that a proxy needs besides the Redis listener. Not stable. */
export { RemoteAccess } from './access/remote-access.ts';
export { type ChangeListener, type ChangeSource, changeLagMs, type Gap } from './messages/change-feed.ts';
export { type Subscriber, type SubscriptionKind, subscriptionKinds } from './messages/channels.ts';
export { Offsets, SUBSCRIBED_MS } from './messages/offsets.ts';
export { Push, ReplyError } from './protocol/reply.ts';
