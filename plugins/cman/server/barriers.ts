import type { Clock, Timer } from 'chorale/sdk/engine';
import { reply } from '../libcman/packet.js';
import type { Fields } from '../libcman/fields.js';
import { MAX_BARRIER_NAME, Command, Errno } from '../libcman/protocol.js';
import type { Membership } from '../model/membership.js';
import { BarrierStep, encodeBarrier, type Arrival } from '../model/messages.js';
import type { RingLink } from '../ring-link.js';
import type { Program } from './program.js';
import { Refusal } from './refusal.js';

const Action = { REGISTER: 1, CHANGE: 2, DELETE: 3, WAIT: 4 } as const;
/** Bits at registration, which are also the numbers by which CHANGE names them. */
const Attribute = { AUTO_DELETE: 1, MULTISTEP: 2, ENABLED: 3, NODES: 4, CALLBACK: 5, TIMEOUT: 6 } as const;
const Bit = { AUTO_DELETE: 1, MULTISTEP: 2 } as const;

interface Barrier {
  owner: Program;
  /** The number of nodes to wait for; 0: all members. */
  nodes: number;
  deletesItself: boolean;
  timeoutMs: number;
  /** The waiting nodes, with their arrival counts. */
  readonly arrived: Map<number, number>;
  isComplete: boolean;
  waiter: Program | undefined;
  readonly timeout: Timer;
}

/** Named barriers at which clients on several nodes wait for each other. Each node knows only those that its own clients registered. */
export class Barriers {
  private readonly byName = new Map<string, Barrier>();
  private arrivals = 0;

  /** Its messages have safe delivery, so that a node that completes a barrier has all earlier messages. */
  constructor(
    private readonly membership: Membership,
    private readonly link: RingLink,
    private readonly clock: Clock,
  ) {}

  /** Returns the reply status, or undefined if the reply follows when the barrier completes. */
  request(program: Program, body: Fields): number | undefined {
    const name = body.text(1, MAX_BARRIER_NAME + 1);
    const flags = body.u32(36);
    const value = Number(body.u64(40));
    if (name === '' || body.u8(1 + MAX_BARRIER_NAME) !== 0) throw new Refusal('EINVAL');
    const action = body.u8(0);
    if (action === Action.REGISTER) return this.register(program, name, flags, value);
    const barrier = this.byName.get(name);
    if (barrier === undefined) throw new Refusal('ENOENT');
    if (action === Action.CHANGE) return this.change(barrier, name, flags, value);
    if (action === Action.WAIT) return this.wait(barrier, name, program);
    if (action !== Action.DELETE) throw new Refusal('EINVAL');
    this.remove(name, barrier);
    return 0;
  }

  /** A node has arrived at a barrier, or has seen all arrive. */
  received(step: number, name: string, arrival: Arrival): void {
    const barrier = this.byName.get(name);
    if (barrier === undefined) return;
    if (step === BarrierStep.WAIT) {
      barrier.arrived.set(arrival.node, arrival.count);
      this.checkComplete(name, barrier, arrival);
      // Every node sends COMPLETE, and the barrier may have been reused since the first one did.
    } else if (barrier.arrived.get(arrival.node) === arrival.count) this.complete(name, barrier);
  }

  /** A barrier for all members stops waiting for those that have left. */
  membersChanged(): void {
    const members = this.membership.nodes.memberIds;
    for (const [name, barrier] of this.byName) {
      for (const node of barrier.arrived.keys()) if (!members.includes(node)) barrier.arrived.delete(node);
      const last = [...barrier.arrived].at(-1);
      if (last !== undefined) this.checkComplete(name, barrier, { node: last[0], count: last[1] });
    }
  }

  gone(program: Program): void {
    for (const [name, barrier] of this.byName) if (barrier.owner === program) this.remove(name, barrier);
  }

  private register(owner: Program, name: string, flags: number, nodes: number): number {
    if ((flags & Bit.MULTISTEP) !== 0) throw new Refusal('EINVAL');
    const known = this.byName.get(name);
    if (known !== undefined) {
      if (known.nodes !== nodes) throw new Refusal('EINVAL');
      known.owner = owner;
      return 0;
    }
    const barrier: Barrier = {
      owner,
      nodes,
      deletesItself: (flags & Bit.AUTO_DELETE) !== 0,
      timeoutMs: 0,
      arrived: new Map(),
      isComplete: false,
      waiter: undefined,
      timeout: this.clock.timer(() => this.release(barrier, -Errno.ETIMEDOUT)),
    };
    this.byName.set(name, barrier);
    return 0;
  }

  private change(barrier: Barrier, name: string, attribute: number, value: number): number {
    const isStarted = barrier.arrived.size > 0;
    if (attribute === Attribute.AUTO_DELETE) barrier.deletesItself = value !== 0;
    else if (attribute === Attribute.ENABLED && value !== 0) this.arrive(name);
    else if (attribute === Attribute.NODES && !isStarted) barrier.nodes = value;
    else if (attribute === Attribute.TIMEOUT && !isStarted) barrier.timeoutMs = 1000 * value;
    else if (attribute !== Attribute.CALLBACK) throw new Refusal('EINVAL');
    return 0;
  }

  private wait(barrier: Barrier, name: string, program: Program): number | undefined {
    if (barrier.isComplete) return 0;
    barrier.waiter = program;
    if (barrier.timeoutMs > 0) barrier.timeout.start(barrier.timeoutMs);
    this.arrive(name);
    return undefined;
  }

  private arrive(name: string): void {
    this.link.sendSafe(encodeBarrier(BarrierStep.WAIT, name, { node: this.membership.own.id, count: ++this.arrivals }));
  }

  private checkComplete(name: string, barrier: Barrier, last: Arrival): void {
    const wanted = barrier.nodes || this.membership.nodes.memberIds.length;
    if (barrier.isComplete || barrier.arrived.size < wanted) return;
    this.link.sendSafe(encodeBarrier(BarrierStep.COMPLETE, name, last));
  }

  private complete(name: string, barrier: Barrier): void {
    barrier.isComplete = true;
    barrier.arrived.clear();
    this.release(barrier, 0);
    if (barrier.deletesItself) this.remove(name, barrier);
  }

  private release(barrier: Barrier, status: number): void {
    barrier.timeout.stop();
    barrier.waiter?.write(reply(Command.BARRIER, status));
    barrier.waiter = undefined;
  }

  private remove(name: string, barrier: Barrier): void {
    barrier.timeout.stop();
    this.byName.delete(name);
  }
}
