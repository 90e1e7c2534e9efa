/**
 * Divides the file descriptors of the process among its listeners. A connection that arrives at the limit takes a
 * reserved slot, in which the native and Redis listeners serve only administrative requests.
 */
import type { Clock, Logger } from '@holdfast/base';
import type { ConnectionMeter, ListenerCounts, ListenerName } from '@holdfast/monitoring';

/** LevelDB keeps table files open with up to a fifth of the descriptors. */
const TABLE_SHARE = 1 / 5;
/** The share of descriptors for unfinished handshakes on the port that peers and native clients connect to. */
const HANDSHAKE_SHARE = 1 / 16;
const CONNECTION_SHARE = 0.6;
/** Descriptors set aside for the runtime, the log, snapshots, backups and peers. */
const FIXED_DESCRIPTORS = 96;
/** Each listener has at least this many ordinary slots, plus `RESERVED_SLOTS`, whatever the other listeners use. */
const GUARANTEED_SLOTS = 16;
const RESERVED_SLOTS = 16;
const LISTENERS = 4;
/** One listener may use this share of the client descriptors. Its idle connections may use `MEMORY_SHARE` of the memory. */
const LISTENER_SHARE = 0.8;
const MEMORY_SHARE = 1 / 8;
/** The memory of an idle native connection, most of it for TLS. */
const NATIVE_BYTES = 65_536;
/** The limit on native connections if the node has no memory budget from which to derive one. */
const UNBUDGETED_NATIVE_MAX = 1_000;
/** Connections allowed above the native limit, for reserved slots and for clients that are being refused. */
const SPARE_CONNECTIONS = 64;
const LOG_INTERVAL_MS = 60_000;

export interface ConnectionLimitsPorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly meter: ConnectionMeter;
  readonly memoryLimitBytes: number;
  /** Undefined if the system has no limit, or does not report it. */
  readonly descriptorsMax?: number | undefined;
}

export interface ConnectionSlot {
  readonly isReserved: boolean;
  /** Marks a reserved slot as used by an administrator, so that other connections are closed first to free a slot. */
  keep(): void;
  /** Call when the connection ends. Further calls do nothing. */
  release(): void;
}

/** One of the bounds on a listener's connections, and how an operator lifts it. */
interface Bound {
  readonly max: number;
  readonly remedy: string;
}

export class ConnectionLimits {
  /** Limits unfinished handshakes on the port that peers and native clients connect to. */
  readonly handshakesMax: number;
  /**
   * Limits established connections to the port of peers and native clients, separately for libp2p and direct TLS. It
   * exceeds the limit for clients alone.
   */
  readonly connectionsMax: number;
  readonly #ports: ConnectionLimitsPorts;
  /** Descriptors that the listeners share. */
  readonly #sharedMax: number;

  constructor(ports: ConnectionLimitsPorts) {
    this.#ports = ports;
    const { descriptorsMax = Number.POSITIVE_INFINITY, meter, memoryLimitBytes } = ports;
    meter.descriptorsMax = descriptorsMax;
    const affordable = Math.min(HANDSHAKE_SHARE * descriptorsMax, memoryLimitBytes / 1_048_576);
    this.handshakesMax = Math.min(2_048, Math.max(GUARANTEED_SLOTS, Math.floor(affordable)));
    const keptBack = FIXED_DESCRIPTORS + this.handshakesMax + LISTENERS * (GUARANTEED_SLOTS + RESERVED_SLOTS);
    this.#sharedMax = Math.floor((1 - TABLE_SHARE) * descriptorsMax) - keptBack;
    const nativeMax = this.#lowestBound(this.#nativeBound, NATIVE_BYTES, 0).max;
    this.connectionsMax = Math.max(
      nativeMax + SPARE_CONNECTIONS,
      Math.min(4_096, Math.floor(CONNECTION_SHARE * descriptorsMax)),
    );
  }

  /**
   * With a memory budget, only memory and descriptors limit native connections. A fixed limit would not suit the
   * leader, which needs a connection for every client that writes.
   */
  nativeListener(): ListenerSlots {
    return this.#listener('native', this.#nativeBound, NATIVE_BYTES);
  }

  /**
   * @param connectionsMax the limit if descriptors and memory suffice
   * @param connectionBytes the memory that an idle connection takes
   */
  listener(name: ListenerName, connectionsMax: number, connectionBytes: number): ListenerSlots {
    return this.#listener(name, { max: connectionsMax, remedy: 'use fewer connections' }, connectionBytes);
  }

  get #nativeBound(): Bound {
    const hasBudget = Number.isFinite(this.#ports.memoryLimitBytes);
    return { max: hasBudget ? Number.POSITIVE_INFINITY : UNBUDGETED_NATIVE_MAX, remedy: 'set --max-memory' };
  }

  /** @param openElsewhere the connections of the other listeners */
  #lowestBound(fixed: Bound, connectionBytes: number, openElsewhere: number): Bound {
    const byDescriptors = Math.min(LISTENER_SHARE * this.#sharedMax, this.#sharedMax - openElsewhere);
    const byMemory = (MEMORY_SHARE * this.#ports.memoryLimitBytes) / connectionBytes;
    const max = Math.max(GUARANTEED_SLOTS, Math.floor(Math.min(byDescriptors, byMemory)));
    if (fixed.max <= max) return fixed;
    return { max, remedy: byDescriptors < byMemory ? 'raise ulimit -n' : 'raise --max-memory' };
  }

  #listener(name: ListenerName, fixed: Bound, connectionBytes: number): ListenerSlots {
    const { listeners } = this.#ports.meter;
    const bound = (): Bound => {
      let openElsewhere = 0;
      for (const [other, { open }] of listeners) if (other !== name) openElsewhere += open;
      return this.#lowestBound(fixed, connectionBytes, openElsewhere);
    };
    const slots = new ListenerSlots(name, bound, this.#ports);
    slots.rejected = listeners.get(name)?.rejected ?? 0;
    listeners.set(name, slots);
    return slots;
  }
}

interface Reservation {
  isKept: boolean;
  readonly displace: () => void;
}

export class ListenerSlots implements ListenerCounts {
  open = 0;
  rejected = 0;
  tlsFailures = 0;
  readonly #name: ListenerName;
  readonly #bound: () => Bound;
  readonly #ports: ConnectionLimitsPorts;
  /** Oldest first. */
  readonly #reserved = new Set<Reservation>();
  /** When each cause of TLS failures was last logged. Causes are fixed texts, so the map stays small. */
  readonly #tlsLoggedAtMs = new Map<string, number>();
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(name: ListenerName, bound: () => Bound, ports: ConnectionLimitsPorts) {
    this.#name = name;
    this.#bound = bound;
    this.#ports = ports;
  }

  get max(): number {
    return this.#bound().max;
  }

  /**
   * Takes a slot for a new connection. Never fails: if even the reserved slots are full, their oldest connection is
   * displaced, sparing administrators if possible.
   * @param displace called if the new connection later loses its reserved slot; it must close the connection
   */
  take(displace: () => void): ConnectionSlot {
    if (this.open >= this.max) return this.#reserve(displace);
    this.open += 1;
    let isOpen = true;
    const release = (): void => {
      if (isOpen) this.open -= 1;
      isOpen = false;
    };
    return { isReserved: false, keep: () => {}, release };
  }

  /** Counts a failed TLS connection, and logs each cause at most once a minute. */
  countTlsFailure(cause: string, address = 'unknown'): void {
    const { clock, log } = this.#ports;
    this.tlsFailures += 1;
    if (clock.monotonicMs() - (this.#tlsLoggedAtMs.get(cause) ?? Number.NEGATIVE_INFINITY) < LOG_INTERVAL_MS) return;
    this.#tlsLoggedAtMs.set(cause, clock.monotonicMs());
    log('warn', `a TLS connection failed: ${cause}`, { listener: this.#name, address, failures: this.tlsFailures });
  }

  #reserve(displace: () => void): ConnectionSlot {
    this.rejected += 1;
    this.#log();
    const others = [...this.#reserved];
    const oldest = others.length < RESERVED_SLOTS ? undefined : (others.find(({ isKept }) => !isKept) ?? others[0]);
    if (oldest !== undefined) {
      this.#reserved.delete(oldest);
      oldest.displace();
    }
    const reservation = { isKept: false, displace };
    this.#reserved.add(reservation);
    const keep = (): void => {
      reservation.isKept = true;
    };
    return { isReserved: true, keep, release: () => void this.#reserved.delete(reservation) };
  }

  #log(): void {
    const { clock, log, descriptorsMax = null } = this.#ports;
    if (clock.monotonicMs() - this.#loggedAtMs < LOG_INTERVAL_MS) return;
    this.#loggedAtMs = clock.monotonicMs();
    const { open, max, rejected } = this;
    log('warn', `the connection limit is reached; look for a connection leak, or ${this.#bound().remedy}`, {
      event: 'connections',
      listener: this.#name,
      open,
      max,
      rejected,
      descriptorsMax,
    });
  }
}
