import type { Clock } from '../../base/clock.js';
import type { Store } from '../../base/store.js';

export interface NodeIdentity {
  readonly nodeId: number;
  /** Default: the address. */
  readonly name?: string | undefined;
  readonly address?: string | undefined;
}

/** Information about the machine that the node runs on. */
export interface PluginMachine {
  /** The node's name in the configuration; without one, its address. */
  readonly name: string;
  /** The node's address as configured, in text. */
  readonly address: string;
  /** The wall clock in nanoseconds since 1970. Other machines' clocks may differ. */
  epochNs(): bigint;
  /** When the machine started, on the same clock. */
  readonly bootNs: bigint;
  /** The name of a process on this machine, up to 15 characters; empty if it is unknown. */
  processName?(pid: number): string;
  /** @internal The limit of the node's JavaScript heap; undefined in the simulator. */
  heapBytes?(): number | undefined;
}

const NS_IN_MS = 1_000_000;
/** The wall clock starts here if the store has no machine readings, as in the simulator. */
export const SIMULATED_EPOCH_MS = Date.UTC(2026, 0, 1);
const decoder = new TextDecoder();

/**
 * Reads the machine's clocks through the store (`machine.epoch` in milliseconds, `machine.monotonic` in nanoseconds), so that a
 * recorded node can be replayed. Without these keys the wall clock is derived from the node's clock.
 */
export class StoredPluginMachine implements PluginMachine {
  readonly name: string;
  readonly address: string;
  private readonly began: number;
  private boot: bigint | undefined;
  /** The last wall clock reading. The store may return the same array for an unchanged value, which saves parsing it. */
  private epochBytes: Uint8Array | undefined;
  private epoch = 0n;

  constructor(
    identity: NodeIdentity,
    private readonly store: Store,
    private readonly clock: Clock,
  ) {
    this.address = identity.address ?? '';
    this.name = identity.name ?? (this.address || `node-${identity.nodeId}`);
    this.began = clock.now();
  }

  epochNs(): bigint {
    const bytes = this.store.load('machine.epoch');
    if (bytes === undefined) return nanoseconds(SIMULATED_EPOCH_MS + this.clock.now());
    if (bytes !== this.epochBytes) this.epoch = nanoseconds(Number(decoder.decode(bytes)));
    this.epochBytes = bytes;
    return this.epoch;
  }

  get bootNs(): bigint {
    return (this.boot ??= this.readBoot());
  }

  processName(pid: number): string {
    return this.reading(`machine.process.${pid}`) ?? '';
  }

  heapBytes(): number | undefined {
    return Number(this.reading('machine.heap')) || undefined;
  }

  private readBoot(): bigint {
    const sinceBoot = this.reading('machine.monotonic');
    if (sinceBoot === undefined) return nanoseconds(SIMULATED_EPOCH_MS + this.began);
    return this.epochNs() - BigInt(sinceBoot);
  }

  private reading(key: string): string | undefined {
    const bytes = this.store.load(key);
    return bytes === undefined ? undefined : decoder.decode(bytes);
  }
}

function nanoseconds(milliseconds: number): bigint {
  return BigInt(Math.round(milliseconds * NS_IN_MS));
}
