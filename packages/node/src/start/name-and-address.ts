/** Chooses a node's name and advertised address from its settings, its data directory and its host's name. */
import { isLoopback, joinHostPort, splitHostPort } from '@holdfast/base';
import { invalid } from '@holdfast/protocol';
import type { NodeRecord } from '@holdfast/storage';
import { checkName, type NodeConfig } from '../config.ts';

export interface NameAndAddress {
  /** If undefined, the name is derived from the peer ID. */
  readonly name: string | undefined;
  /** If undefined, the listen address is advertised. */
  readonly advertise: string | undefined;
}

type Settings = Pick<NodeConfig, 'name' | 'advertise' | 'defaultHost' | 'join' | 'log'>;
type Stored = Pick<NodeRecord, 'name' | 'advertise' | 'nodeId' | 'members'>;

/**
 * A host calls itself `localhost` until DHCP has named it, so a setting derived from the host name may be `localhost`
 * by accident. If the peers are on other hosts, they could not reach that address, so this node avoids `localhost` as
 * its name or address. A numeric address such as 127.0.0.1 is taken as deliberate.
 * @param onIgnored is told of a setting that does not take effect
 * @throws {RequestError} VALIDATION for a new node on a host that has no usable name
 */
export function chooseNameAndAddress(
  settings: Settings,
  stored: Stored | undefined,
  port: number,
  onIgnored: (problem: string) => void,
): NameAndAddress {
  const { defaultHost, log } = settings;
  const defaultAddress = defaultHost && joinHostPort(defaultHost, port);
  if (stored === undefined) return forNewNode(settings, defaultAddress);
  const member = stored.members.find(({ nodeId }) => nodeId === stored.nodeId);
  const hasRemotePeers = stored.members.some((other) => other !== member && isRemote(other.address));
  const choose = (option: 'name' | 'advertise', ...fallbacks: (string | undefined)[]): string | undefined => {
    const [given, saved] = [settings[option], stored[option] ?? undefined];
    const wanted = given ?? saved;
    if (!hasRemotePeers || !isUnnamed(wanted)) return wanted;
    const kept = [saved, ...fallbacks].find((value) => value !== undefined && !isUnnamed(value));
    if (given !== undefined && kept !== undefined) {
      onIgnored(`--${option} ${given} is ignored, because the other members are on other hosts; keeping ${kept}`);
    }
    return kept ?? wanted;
  };
  const advertise = choose('advertise', member?.address, defaultAddress) ?? (defaultHost && member?.address);
  if (settings.advertise === undefined && defaultAddress !== undefined && advertise !== defaultAddress) {
    log('warn', `this host is named ${defaultHost}, but the node keeps its stored address; --advertise changes it`);
  }
  return { name: choose('name', member?.name, defaultHost), advertise };
}

function forNewNode(settings: Settings, defaultAddress: string | undefined): NameAndAddress {
  const { name, advertise, defaultHost, join } = settings;
  if ((name === undefined || advertise === undefined) && isUnnamed(defaultHost) && join.some(isRemote)) {
    throw invalid(
      `this host is named ${defaultHost}, which does not identify it to the nodes on other hosts`,
      'give the host its name, or specify --name and --advertise',
    );
  }
  checkName(name ?? defaultHost);
  return { name: name ?? defaultHost, advertise: advertise ?? defaultAddress };
}

function isUnnamed(nameOrAddress: string | undefined): boolean {
  return /^localhost(\.localdomain)?(:\d+)?$/i.test(nameOrAddress ?? '');
}

/** @param address `host:port` or a multiaddr */
function isRemote(address: string): boolean {
  const host = address.split('/')[2] ?? splitHostPort(address).host;
  return !isLoopback(host) && !isUnnamed(host);
}
