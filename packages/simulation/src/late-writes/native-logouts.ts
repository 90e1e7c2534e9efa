import { createHash } from 'node:crypto';
import { type ClientCommand, encodeValue, incrementCommand, type ListFilter, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { ClientProcess, type Outcome, outcomeOf } from '../workload/native-client.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

const CLIENTS = 6;
const LOGOUT_TIMEOUT_MS = 1_500;
const HANDOVER_MS = 20;

type Logout = ClientCommand | { readonly type: 'deletion by filter'; readonly filter: ListFilter };

/**
 * Native clients give up a write that is held up on its way to a node, and end the session through another node. The write
 * then arrives, and must not bring the session back. Each client pairs a way to create a session with a way to end it.
 * Some give up the retry of another client's request ID instead of a write of their own. Some give up the logout too, and
 * another client completes it by its request ID.
 */
export async function abandonNatively(world: World, machines: readonly Machine[], random: Random): Promise<void> {
  const { scheduler, network, model } = world;
  const running = machines.filter(({ node }) => node !== undefined);
  if (running.length < 2) return;
  const first = random.pick(running);
  const clients = Array.from({ length: CLIENTS }, (_, number) => {
    const id = `late:${scheduler.nowMs}:native:${number}`;
    const process = new ClientProcess(world, [first], undefined, undefined, false);
    return { id, process, isRetry: random.chance(0.4), handsOver: random.chance(0.4), ...drawPair(id, random) };
  });
  // Some sessions do not exist yet, so that a listing cannot find them. Their clients store another, to connect.
  const stored = await Promise.all(
    clients.map(({ id, process, exists }) => process.call(storeOf(exists ? id : `other:${id}`), 1_000)),
  );
  // A retry has its own connection, which must be open too.
  const requestIds = await Promise.all(
    clients.map(({ id, process, isRetry }) => (isRetry ? connectAsAnother(process, id, random) : undefined)),
  );
  const successor = new ClientProcess(
    world,
    running.filter((machine) => machine !== first),
  );
  network.setLink('client', first.name, 'stalled');
  const ended = await Promise.all(
    clients.map(({ process, save, logout, handsOver }, number) =>
      process
        .call(save, 200, requestIds[number])
        .then(() => logOut(process, logout, handsOver ? successor : undefined)),
    ),
  );
  network.setLink('client', first.name, 'open');
  successor.close();
  await scheduler.sleep(200);
  for (const [number, { id, process, save, logout }] of clients.entries()) {
    process.close();
    if (stored[number]?.ok && ended[number]?.ok && model.history.at().get(id) !== undefined)
      throw new Violation('no late write', `an abandoned ${save.type} of ${id} has undone its ${logout.type}`);
  }
}

/** Writes under the first request ID of another client, and returns its second. */
async function connectAsAnother(process: ClientProcess, id: string, random: Random): Promise<string> {
  // Derive the client ID from the session's, because a workload that restarts draws the same random bytes.
  const clientId = createHash('sha256').update(id).update(random.bytes(16)).digest('hex').slice(0, 32);
  await process.call(storeOf(`retried:${id}`), 1_000, `${clientId}:1`);
  return `${clientId}:2`;
}

async function logOut(process: ClientProcess, logout: Logout, successor?: ClientProcess): Promise<Outcome<unknown>> {
  if (logout.type === 'deletion by filter')
    return outcomeOf(process.client.deleteMatching(logout.filter, { timeoutMs: LOGOUT_TIMEOUT_MS }));
  if (successor !== undefined) {
    const outcome = await process.call(logout, HANDOVER_MS);
    if (outcome.ok) return outcome;
    const { failure } = outcome;
    if (failure.code === 'OUTCOME_UNKNOWN') return successor.call(logout, LOGOUT_TIMEOUT_MS, failure.requestId);
  }
  return process.call(logout, LOGOUT_TIMEOUT_MS);
}

function storeOf(id: string): ReturnType<typeof storeCommand> {
  return storeCommand(id, encodeValue({}), { user: id });
}

/** A login that ends the user's other sessions. */
function loginOf(id: string, user: string): ClientCommand {
  return storeCommand(id, encodeValue({}), { user, userLimit: { sessions: 1, whenFull: 'drop-oldest' } });
}

function drawPair(id: string, random: Random): { exists: boolean; save: ClientCommand; logout: Logout } {
  const deletion = { type: 'delete', ids: [id] } as const;
  const regeneration = { type: 'regenerate', id, newId: `${id}:new` } as const;
  const logout = random.pick<Logout>([
    deletion,
    { type: 'take', id },
    regeneration,
    { type: 'txn', guards: [], thenDo: [random.pick([deletion, regeneration])], elseDo: [] },
    { type: 'txn', guards: [{ type: 'absent', id }], thenDo: [], elseDo: [deletion] },
    { type: 'delete-by-user', user: id },
    { type: 'revoke-sessions', user: id, prefix: random.pick(['', 'late:']) },
    { type: 'deletion by filter', filter: random.pick([{ prefix: id }, { user: id, sizeBytesMin: 0 }]) },
    loginOf(`${id}:new`, id),
  ]);
  if (logout.type === 'store') return { exists: random.chance(0.5), save: loginOf(id, id), logout };
  const exists = logout.type !== 'deletion by filter' || random.chance(0.5);
  // If a write arrives in time after all, the session must have the user, or the logout would rightly miss it.
  const keepingUser = [
    storeCommand(id, encodeValue({}), { keepTtl: true }),
    incrementCommand(id, 'visits', { create: true }),
  ];
  const write = exists ? random.pick([storeOf(id), ...keepingUser]) : storeOf(id);
  return {
    exists,
    save: random.chance(0.6) ? write : { type: 'txn', guards: [], thenDo: [write], elseDo: [] },
    logout,
  };
}
