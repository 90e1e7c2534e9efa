/** Polls each `--join` name once to learn which node runs there. */
import { describe, problemOf, proof, RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { PlacesOf } from '../clients/places.ts';
import { refuseOldNode } from '../membership/old-releases.ts';
import { whoIsAt } from '../membership/who-is-there.ts';
import { connect, isUnsupported } from '../rpc/client.ts';
import type { RpcStream } from '../rpc/stream.ts';
import { foundingPoll, foundingProofParts, foundingProtocol, isProved } from './founding-protocol.ts';
import type { Neighbour } from './rules.ts';

export interface AskAroundPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly token: () => Uint8Array | undefined;
  readonly placesOf: PlacesOf;
  /** This node's advertised address. It is never dialed, which some networks would not allow. */
  readonly address: string;
  /** The peer ID last seen at each address. It lets a poll reuse the connection, whose setup is the main cost. */
  readonly lastAt: Map<string, string>;
}

/** The result of polling one address: another node, this node itself, or the reason for the failure. */
export interface Found {
  readonly name: string;
  readonly place: string;
  readonly who: Neighbour | 'self' | { readonly problem: string };
}

/** The peer ID or `self`; undefined if the poll failed. */
export function nodeAt(who: Found['who']): string | undefined {
  if (who === 'self') return who;
  return 'peerId' in who ? who.peerId : undefined;
}

/**
 * Returns the results in the order of `names`. Takes a few seconds at most.
 * @throws {RequestError} VALIDATION for a node of an old release
 */
export async function askAround(names: readonly string[], ports: AskAroundPorts): Promise<readonly Found[]> {
  const found = names.map(async (name) => {
    const places = await ports.placesOf(name);
    return Promise.all(places.map(async (place) => ({ name, place, who: await whoIs(place, ports) })));
  });
  return (await Promise.all(found)).flat();
}

async function whoIs(place: string, ports: AskAroundPorts): Promise<Found['who']> {
  const { host, clock, address } = ports;
  const token = ports.token();
  if (place === host.address || place === address) return 'self';
  let stream: RpcStream;
  try {
    stream = await open(place, ports);
  } catch (error) {
    if (isSelf(error, host.peerId)) return 'self';
    return isUnsupported(error) ? memberAt(place, ports) : { problem: whyNot(error) };
  }
  const { peerId } = stream.channel.remote;
  try {
    if (peerId === host.peerId) return 'self';
    const ends = [host.peerId, peerId] as const;
    const own = token === undefined ? null : proof(token, ...foundingProofParts('asker', ...ends));
    const { proof: theirs, ...standing } = await stream.call(foundingPoll, { proof: own });
    if (isProved(token, theirs, foundingProofParts('answerer', ...ends))) return { peerId, ...standing };
    return { problem: 'the remote node uses a different token' };
  } catch (error) {
    if (!(error instanceof RequestError)) return { problem: problemOf(error) };
    // The bootstrap protocol accepts only one root secret, but a member's join server accepts both during a rotation.
    const member = error.code === 'NOT_AUTHORISED' ? await whoIsAt(place, { host, clock, clusterId: '' }) : undefined;
    return member ?? { problem: describe(error.failure) };
  } finally {
    void stream.close();
  }
}

/** Falls back to a peer query: a node that started as a member does not serve the bootstrap protocol. */
async function memberAt(place: string, { host, clock }: AskAroundPorts): Promise<Found['who']> {
  const member = await whoIsAt(place, { host, clock, clusterId: '' });
  if (member === undefined) await refuseOldNode({ host, clock }, { address: place });
  return member ?? { problem: 'the remote node is starting' };
}

async function open(address: string, { host, clock, lastAt }: AskAroundPorts): Promise<RpcStream> {
  const before = lastAt.get(address);
  try {
    if (before !== undefined) return await connect({ host, clock }, foundingProtocol, { address, peerId: before });
  } catch (error) {
    // The node at this address now has a different key.
    if (Object(error).code !== 'WRONG_PEER') throw error;
    lastAt.delete(address);
  }
  const stream = await connect({ host, clock }, foundingProtocol, { address });
  lastAt.set(address, stream.channel.remote.peerId);
  return stream;
}

/** Describes a dial error without the address, which is reported separately. */
function whyNot(error: unknown): string {
  const { failure } = Object(error) as { failure?: { problem?: unknown } };
  return typeof failure?.problem === 'string' ? failure.problem : problemOf(error);
}

function isSelf(error: unknown, peerId: string): boolean {
  const { code, failure } = Object(error) as { code?: unknown; failure?: { actual?: unknown } };
  return code === 'WRONG_PEER' && failure?.actual === peerId;
}
