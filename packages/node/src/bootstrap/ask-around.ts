/** One question to each name: who is there? */
import { describe, problemOf, proof, RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Channel, Host } from '@holdfast/transport';
import type { PlacesOf } from '../clients/places.ts';
import { whoIsAt } from '../membership/who-is-there.ts';
import { Conversation } from '../rpc/conversation.ts';
import { decodeStanding, encodeQuestion, foundingProofParts, foundingProtocol, isProved } from './founding-protocol.ts';
import type { Neighbour } from './rules.ts';

const answerTimeoutMs = 3_000;

export interface AskAroundPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly token: Uint8Array | undefined;
  readonly placesOf: PlacesOf;
  /** Where others reach this node: no need to ask there, which not every network allows. */
  readonly address: string;
  /** Who answered last at each place: a connection to it is used again, since a new one costs more than all the rest. */
  readonly lastAt: Map<string, string>;
}

/** Who answered at a place: another node, this one itself, or why nobody did. */
export interface Found {
  readonly name: string;
  readonly place: string;
  readonly who: Neighbour | 'self' | { readonly problem: string };
}

/** Which node it is; undefined: nobody is known there. */
export function nodeAt(who: Found['who']): string | undefined {
  if (who === 'self') return who;
  return 'peerId' in who ? who.peerId : undefined;
}

/** Everything that was found, name by name. Never rejects, and takes a few seconds at most. */
export async function askAround(names: readonly string[], ports: AskAroundPorts): Promise<readonly Found[]> {
  const found = names.map(async (name) => {
    const places = await ports.placesOf(name);
    return Promise.all(places.map(async (place) => ({ name, place, who: await whoIs(place, ports) })));
  });
  return (await Promise.all(found)).flat();
}

async function whoIs(place: string, ports: AskAroundPorts): Promise<Found['who']> {
  const { host, clock, token, address } = ports;
  if (place === host.address || place === address) return 'self';
  const abort = new AbortController();
  const timer = clock.after(answerTimeoutMs, () => abort.abort(new Error('timed out')));
  let channel: Channel;
  try {
    channel = await dial(place, ports, abort.signal);
  } catch (error) {
    if (isSelf(error, host.peerId)) return 'self';
    return Object(error).code === 'PROTOCOL_NOT_SUPPORTED' ? memberAt(place, ports) : { problem: whyNot(error) };
  } finally {
    timer.cancel();
  }
  const { peerId } = channel.remote;
  const conversation = new Conversation(channel, clock);
  try {
    if (peerId === host.peerId) return 'self';
    const ends = [host.peerId, peerId] as const;
    const own = token === undefined ? null : proof(token, ...foundingProofParts('asker', ...ends));
    conversation.send(encodeQuestion(own));
    const answer = decodeStanding(await conversation.next(answerTimeoutMs));
    if (isProved(token, answer.proof, foundingProofParts('answerer', ...ends))) return { peerId, ...answer.standing };
    return { problem: 'the remote node uses a different token' };
  } catch (error) {
    if (!(error instanceof RequestError)) return { problem: problemOf(error) };
    // A member answers here with the root secret that it started with. Its join server knows the current one.
    const member = error.code === 'NOT_AUTHORISED' ? await whoIsAt(place, { host, clock, clusterId: '' }) : undefined;
    return member ?? { problem: describe(error.failure) };
  } finally {
    void conversation.close();
  }
}

/** A member that was one when it started, of this version or an older one, speaks another protocol. */
async function memberAt(place: string, { host, clock }: AskAroundPorts): Promise<Found['who']> {
  const member = await whoIsAt(place, { host, clock, clusterId: '' });
  return member ?? { problem: 'the remote node is starting' };
}

async function dial(place: string, { host, lastAt }: AskAroundPorts, signal: AbortSignal): Promise<Channel> {
  const before = lastAt.get(place);
  try {
    if (before !== undefined) return await host.dial(place, foundingProtocol, { peerId: before, signal });
  } catch (error) {
    // Another node is there now, or the same with another key.
    if (Object(error).code !== 'WRONG_PEER') throw error;
    lastAt.delete(place);
  }
  const channel = await host.dial(place, foundingProtocol, { signal });
  lastAt.set(place, channel.remote.peerId);
  return channel;
}

/** The place is told beside it. */
function whyNot(error: unknown): string {
  const { failure } = Object(error) as { failure?: { problem?: unknown } };
  return typeof failure?.problem === 'string' ? failure.problem : problemOf(error);
}

function isSelf(error: unknown, peerId: string): boolean {
  const { code, failure } = Object(error) as { code?: unknown; failure?: { actual?: unknown } };
  return code === 'WRONG_PEER' && failure?.actual === peerId;
}
