import { type ClientCommand, encodeValue, incrementCommand, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { ClientProcess } from '../workload/native-client.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

const CLIENTS = 6;

/**
 * Native clients give up a write that is held up on its way to a node, and end the session through another node. The write
 * then arrives, and must not bring the session back. Each client pairs a way to create a session with a way to end it.
 */
export async function abandonNatively(world: World, machines: readonly Machine[], random: Random): Promise<void> {
  const { scheduler, network, model } = world;
  const running = machines.filter(({ node }) => node !== undefined);
  if (running.length < 2) return;
  const first = random.pick(running);
  const clients = Array.from({ length: CLIENTS }, (_, number) => {
    const id = `late:${scheduler.nowMs}:native:${number}`;
    return { id, process: new ClientProcess(world, [first], undefined, undefined, false), ...drawPair(id, random) };
  });
  const stored = await Promise.all(clients.map(({ id, process }) => process.call(storeOf(id), 1_000)));
  network.setLink('client', first.name, 'stalled');
  const ended = await Promise.all(
    clients.map(({ process, save, logout }) => process.call(save, 200).then(() => process.call(logout, 1_500))),
  );
  network.setLink('client', first.name, 'open');
  await scheduler.sleep(200);
  for (const [number, { id, process, save, logout }] of clients.entries()) {
    process.close();
    if (stored[number]?.ok && ended[number]?.ok && model.history.at().get(id) !== undefined)
      throw new Violation('no late write', `an abandoned ${save.type} of ${id} has undone its ${logout.type}`);
  }
}

function storeOf(id: string): ReturnType<typeof storeCommand> {
  return storeCommand(id, encodeValue({}), { user: id });
}

function drawPair(id: string, random: Random): { save: ClientCommand; logout: ClientCommand } {
  const deletion = { type: 'delete', ids: [id] } as const;
  const logout = random.pick<ClientCommand>([
    deletion,
    { type: 'take', id },
    { type: 'regenerate', id, newId: `${id}:new` },
    { type: 'txn', guards: [], thenDo: [deletion], elseDo: [] },
    { type: 'txn', guards: [{ type: 'absent', id }], thenDo: [], elseDo: [deletion] },
    { type: 'delete-by-user', user: id },
    { type: 'revoke-sessions', user: id, prefix: '' },
  ]);
  // A logout by user is always paired with a `store`, because an increment would create a session without a user.
  const write = 'user' in logout || random.chance(0.6) ? storeOf(id) : incrementCommand(id, 'visits', { create: true });
  return { save: random.chance(0.6) ? write : { type: 'txn', guards: [], thenDo: [write], elseDo: [] }, logout };
}
