import { MessageView } from '../../../../core/base/message-view.js';
import { formatRingId, sameRing, type RingId } from '../../../../core/base/ring.js';
import type { ChoraleNode } from '../../../../core/daemon/node/node.js';
import { RingFn } from '../../../../core/services/cpg/protocol.js';
import { isAfter, type Place } from '../../../../core/replication/order-log/place.js';
import { markOf } from '../../../../core/services/cpg/outside.js';
import type { RingOrder } from '../../../../core/totem/srp/ring-order.js';
import { CorosyncModel } from '../../totem/pg/corosync-model.js';
import type { Violate } from './group-checks.js';

/** Before a message's header stand the names of its groups: one, of one letter. */
const GROUP_PREFIX = 5;
const CPG = 2;
const FROM_PROCESSES: ReadonlySet<number> = new Set([
  RingFn.PROCJOIN,
  RingFn.PROCLEAVE,
  RingFn.MCAST,
  RingFn.PARTIAL_MCAST,
]);

/** What one life of a ring node has of the order of each ring that it was on. */
class Received {
  private readonly ended: Place[] = [];

  /** @param orders that of the present ring, and that of one being formed, which takes its place */
  constructor(private readonly orders: readonly RingOrder[]) {
    for (const order of orders) {
      const reset = order.reset.bind(order);
      order.reset = (...next) => {
        this.ended.push({ ringId: order.ringId, frame: order.aru });
        reset(...next);
      };
    }
  }

  /** Whether it has had every frame of a ring up to a place. */
  has({ ringId, frame }: Place): boolean {
    const known = [...this.orders.map((order) => ({ ringId: order.ringId, frame: order.aru })), ...this.ended];
    return known.some((place) => sameRing(place.ringId, ringId) && !isAfter(frame, place.frame));
  }
}

/**
 * Looks at what ring nodes receive, below their programs: what satellites are told has to be on all of them, and what is said in
 * satellites' names has to make sense to a Corosync node too, which takes whatever comes.
 */
export class RingWitness {
  private readonly received = new Map<number, Received[]>();
  private readonly members = new Map<string, readonly number[]>();

  constructor(
    private readonly isSatellite: (nodeId: number) => boolean,
    private readonly violate: Violate,
  ) {}

  /** A life of a ring node begins. */
  watch(node: ChoraleNode): void {
    const { nodeId } = node;
    const { order, forming } = node['ring']['ring'];
    const lives = this.received.get(nodeId) ?? [];
    this.received.set(nodeId, [...lives, new Received([order, forming])]);
    const packing = node['packing'];
    packing.onConfiguration(({ kind, ringId, members }) => {
      if (kind === 'regular') this.members.set(formatRingId(ringId), members);
    });
    this.readAsCorosync(node);
  }

  /** A satellite has all of its groups up to a place. */
  told(satellite: number, place: Place): void {
    const members = this.membersOf(place.ringId);
    const lacking = members.filter((nodeId) => !this.received.get(nodeId)!.some((life) => life.has(place)));
    if (members.length > 0 && lacking.length === 0) return;
    this.violate(
      'T4 everybody has what satellites are told',
      `satellite ${satellite} is at frame ${place.frame} of ${formatRingId(place.ringId)}, which node ${lacking.join(' ')} lacks`,
    );
  }

  private membersOf(ringId: RingId): readonly number[] {
    return this.members.get(formatRingId(ringId)) ?? [];
  }

  /** A Corosync node sees the same frames. */
  private readAsCorosync(node: ChoraleNode): void {
    const { nodeId } = node;
    const packing = node['packing'];
    const corosync = new CorosyncModel(packing['port'].frames);
    const said = new Map<number, { readonly run: number; readonly number: number }>();
    let count = 0;
    const groups = packing['groups'];
    const deliverToGroup = groups['deliver'].bind(groups);
    groups['deliver'] = (group, sender) => {
      if (this.isSatellite(sender)) count++;
      deliverToGroup(group, sender);
    };
    const { deliver, configuration, assemblyChanging, queueChanging } = packing;
    packing.deliver = (...frame) => {
      count = 0;
      corosync.messages.length = 0;
      corosync.deliver(...frame);
      deliver.apply(packing, frame);
      const taken = corosync.messages.filter(({ sender }) => this.isSatellite(sender));
      if (taken.length !== count) {
        this.violate(
          'T8 Corosync takes what satellites say',
          `node ${nodeId} takes ${count} messages of satellite ${frame[2]}, where Corosync would take ${taken.length}`,
        );
      }
      for (const { sender, bytes } of taken) this.takenByCorosync(nodeId, sender, bytes.subarray(GROUP_PREFIX), said);
    };
    packing.configuration = (change) => {
      corosync.configuration(change);
      configuration.call(packing, change);
    };
    packing.assemblyChanging = () => {
      corosync.assemblyChanging();
      assemblyChanging.call(packing);
    };
    packing.queueChanging = (transitional) => {
      corosync.queueChanging(transitional);
      queueChanging.call(packing, transitional);
    };
  }

  private takenByCorosync(
    nodeId: number,
    satellite: number,
    message: Uint8Array,
    said: Map<number, { readonly run: number; readonly number: number }>,
  ): void {
    const view = MessageView.over(message);
    const [service, fn] = [view.u32(0) >>> 16, view.u32(0) & 0xffff];
    if (service !== CPG || !FROM_PROCESSES.has(fn)) return;
    const { run, number } = markOf(view, fn);
    const last = said.get(satellite);
    if (run === 0) return;
    if (last !== undefined && (run < last.run || (run === last.run && !isAfter(number, last.number)))) {
      this.violate(
        'T2 said once',
        `node ${nodeId} gets message ${run}:${number} of satellite ${satellite} after ${last.run}:${last.number}`,
      );
    }
    said.set(satellite, { run, number });
  }
}
