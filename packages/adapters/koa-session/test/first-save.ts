/**
 * An application whose very first request saves its session without `await`, while the cluster is away. It ends with 0
 * when nothing ended it before. `node first-save.ts import|require`: how the application loads koa-session.
 */
import { once } from 'node:events';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import Koa from 'koa';
import { absentClient } from '../../../../test-kit/src/stores/absent-client.ts';
import { HoldfastStore } from '../src/index.ts';

const { createSession }: typeof import('koa-session') =
  process.argv[2] === 'require' ? createRequire(import.meta.url)('koa-session') : await import('koa-session');

const store = new HoldfastStore({ client: absentClient });
const app = new Koa();
app.keys = ['a secret'];
app.use(createSession({ store, autoCommit: false }, app));
app.use(async (context) => {
  void (context as unknown as { session: { save(): Promise<void> } }).session.save();
  await sleep(20);
  context.body = 'served';
});
const server = app.listen(0, '127.0.0.1');
await once(server, 'listening');
const reply = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
process.stdout.write(await reply.text());
process.exit();
