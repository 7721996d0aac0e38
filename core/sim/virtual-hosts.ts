import type { Clock } from '../base/clock.js';
import type { LeaseBinding, SharedCells } from '../base/leases.js';
import type { Witness } from '../base/witness.js';
import type { LeaseRelay } from '../net/lease-relay.js';
import { LeaseAgent, type LeaseMessage } from '../totem/failure/lease-agent.js';
import { Cell, LEASE_TABLE_CELLS, LeaseTable } from '../totem/failure/lease-table.js';
import { PacketType } from './conditions.js';
import type { VirtualNetwork } from './network.js';
import type { VirtualClock } from './virtual-clock.js';

/** The duration and the interval of a kernel's FIN retransmissions. */
const FIN_MS = 10_000;
const FIN_EVERY_MS = 200;
/** The size of such a packet, for faults that depend on size. */
const BYTES = 64;

/** The parts of a simulated host that run beside the ring's event loop. */
export interface HostProcess {
  readonly witness: Witness;
  readonly leases: LeaseBinding;
}

interface Life {
  ended(nodeId: number): void;
  received(message: LeaseMessage, isDirect: boolean): void;
}

/** The kernels and lease threads of the simulated hosts. Nodes are identified by their positions. */
export class VirtualHosts {
  /** Of the nodes whose transport has a relay. */
  readonly relays = new Map<number, LeaseRelay>();
  private readonly lives = new Map<number, Life>();
  private readonly nodeIds: readonly number[];

  /**
   * @param networks one for each link
   * @param mute hosts whose firewalls drop lease packets
   */
  constructor(
    private readonly networks: readonly VirtualNetwork[],
    private readonly positionOf: ReadonlyMap<number, number>,
    private readonly mute: ReadonlySet<number> = new Set(),
  ) {
    this.nodeIds = [...positionOf.keys()];
  }

  /** A node's new life. `clock` is that of its event loop, and `threadClock` that of its lease thread, which is paused separately. */
  begin(node: number, incarnation: number, clock: Clock, threadClock: VirtualClock): HostProcess {
    const cells = plainCells();
    cells.store(Cell.STARTED_AT, Math.ceil(clock.now()));
    const send = (message: LeaseMessage): void => {
      const via = this.relays.get(node)?.sending(message);
      this.sendLease(node, message.to, message);
      if (via !== undefined) this.sendLease(node, via, message);
    };
    const agent = new LeaseAgent(new LeaseTable(cells), this.nodeIds[node]!, incarnation, threadClock, send);
    const inbox: [LeaseMessage, isDirect: boolean][] = [];
    const thread = threadClock.timer(() => {
      for (const [message, isDirect] of inbox.splice(0)) {
        if (this.relays.get(node)?.arrived(message, isDirect)) this.sendLease(node, message.to, message);
        const grant = agent.receive(message);
        if (grant) send(grant);
      }
    });
    const wakeUp = threadClock.timer(() => agent.poll());
    let report: ((nodeId: number) => void) | undefined;
    this.lives.set(node, {
      ended: (nodeId) => clock.timer(() => report?.(nodeId)).start(0),
      received: (message, isDirect) => {
        inbox.push([message, isDirect]);
        thread.start(0);
      },
    });
    return {
      witness: { open: (ended) => (report = ended), close: () => (report = undefined) },
      leases: { cells, wake: () => wakeUp.start(0), close: () => threadClock.close() },
    };
  }

  /** The node's process has ended; its kernel closes its connections. */
  ended(node: number): void {
    this.lives.delete(node);
    for (const [other, life] of this.lives) this.sendFin(node, other, life, this.now + FIN_MS);
  }

  /** Node `to` gets a report that the process of `about` has ended, whether or not it has. */
  lie(to: number, about: number): void {
    this.lives.get(to)?.ended(this.nodeIds[about]!);
  }

  private get now(): number {
    return this.networks[0]!.scheduler.now;
  }

  private sendLease(from: number, nextHop: number, message: LeaseMessage): void {
    const to = this.positionOf.get(nextHop);
    if (to === undefined || this.mute.has(to)) return;
    const type = message.kind === 'request' ? PacketType.LEASE_REQUEST : PacketType.LEASE_GRANT;
    this.pass(from, to, type, () => this.lives.get(to)?.received(message, this.nodeIds[from] === message.from));
  }

  /** A daemon that runs again accepts the connection by which the peer verifies the report. */
  private sendFin(from: number, to: number, life: Life, until: number): void {
    if (this.lives.get(to) !== life) return;
    const arrived = (): void => void (this.lives.has(from) || life.ended(this.nodeIds[from]!));
    if (this.pass(from, to, PacketType.TCP, arrived) || this.now >= until) return;
    this.networks[0]!.scheduler.call(this.now + FIN_EVERY_MS, () => this.sendFin(from, to, life, until));
  }

  /** `then` runs when a small packet has arrived over any link. False: it is lost on all. */
  private pass(from: number, to: number, type: number, then: () => void): boolean {
    let delayMs = Infinity;
    for (const { conditions, traits } of this.networks) {
      const fate = conditions.fateOf(from, to, type, BYTES);
      if (fate.lost === '') delayMs = Math.min(delayMs, traits.latencyMs + fate.delayMs + fate.overtakenMs);
    }
    if (delayMs < Infinity) this.networks[0]!.scheduler.call(this.now + delayMs, then);
    return delayMs < Infinity;
  }
}

function plainCells(): SharedCells {
  const values = new Float64Array(LEASE_TABLE_CELLS);
  return {
    load: (index) => values[index]!,
    store: (index, value) => void (values[index] = value),
    replace: (index, expected, value) => {
      if (values[index] !== expected) return false;
      values[index] = value;
      return true;
    },
  };
}
