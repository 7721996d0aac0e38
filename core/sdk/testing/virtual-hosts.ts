import type { Clock } from '../../base/clock.js';
import type { SharedCells } from '../../base/leases.js';
import type { NodeBindings } from '../../daemon/node/node.js';
import { LeaseAgent, type LeaseMessage } from '../../totem/failure/lease-agent.js';
import { Cell, LEASE_TABLE_CELLS, LeaseTable } from '../../totem/failure/lease-table.js';
import type { Scheduler } from './scheduler.js';
import type { VirtualClock } from './virtual-clock.js';

/** The duration and the interval of a kernel's FIN retransmissions. */
const FIN_MS = 10_000;
const FIN_EVERY_MS = 200;

/** Draws the latency of a lease packet or a FIN; Infinity if it is lost. */
export type DelayOf = (from: number, to: number, kind: LeaseMessage['kind'] | 'fin') => number;

interface Life {
  ended(nodeId: number): void;
  received(message: LeaseMessage, isDirect: boolean): void;
}

/** The kernels and lease threads of the simulated hosts. Nodes are identified by their positions. */
export class VirtualHosts {
  protected readonly lives = new Map<number, Life>();

  constructor(
    private readonly scheduler: Scheduler,
    protected readonly nodeIds: readonly number[],
    private readonly delayOf: DelayOf,
  ) {}

  /** A node's new life. `clock` is that of its event loop, and `threadClock` that of its lease thread, which is paused separately. */
  begin(
    node: number,
    incarnation: number,
    clock: Clock,
    threadClock: VirtualClock,
  ): Pick<NodeBindings, 'witness' | 'leases'> {
    const cells = plainCells();
    cells.store(Cell.STARTED_AT, Math.ceil(clock.now()));
    const send = (message: LeaseMessage): void => this.send(node, message);
    const agent = new LeaseAgent(new LeaseTable(cells), this.nodeIds[node]!, incarnation, threadClock, send);
    const inbox: [LeaseMessage, isDirect: boolean][] = [];
    const thread = threadClock.timer(() => {
      for (const [message, isDirect] of inbox.splice(0)) {
        this.arrived?.(node, message, isDirect);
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
    for (const [other, life] of this.lives) this.sendFin(node, other, life, this.scheduler.now + FIN_MS);
  }

  /** The node's lease thread has read a message. */
  protected arrived?(node: number, message: LeaseMessage, isDirect: boolean): void;

  protected send(from: number, message: LeaseMessage, nextHop = message.to): void {
    const to = this.nodeIds.indexOf(nextHop);
    if (to < 0) return;
    this.pass(from, to, message.kind, () => this.lives.get(to)?.received(message, this.nodeIds[from] === message.from));
  }

  /** A daemon that runs again accepts the connection by which the peer verifies the report. */
  private sendFin(from: number, to: number, life: Life, until: number): void {
    if (this.lives.get(to) !== life) return;
    const arrived = (): void => void (this.lives.has(from) || life.ended(this.nodeIds[from]!));
    if (this.pass(from, to, 'fin', arrived) || this.scheduler.now >= until) return;
    this.scheduler.call(this.scheduler.now + FIN_EVERY_MS, () => this.sendFin(from, to, life, until));
  }

  /** `then` runs when a small packet has arrived. False: it is lost. */
  private pass(from: number, to: number, kind: Parameters<DelayOf>[2], then: () => void): boolean {
    const delayMs = this.delayOf(from, to, kind);
    if (delayMs < Infinity) this.scheduler.call(this.scheduler.now + delayMs, then);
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
