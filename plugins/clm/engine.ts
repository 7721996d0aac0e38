import { ReplicatedEngine, type Activation, type Branch, type OwnerId, type PluginContext } from 'chorale/sdk/engine';
import { invalid } from 'chorale/sdk/library';
import { parseAddress } from './address.js';
import { Announcement, View, type Member } from './messages.proto.js';
import { LOCAL_NODE_ID, Operations, SERVICE, transition } from './protocol.js';
import {
  changesBetween,
  emptyState,
  isSameAnnouncement,
  membersOf,
  viewOf,
  type Members,
  type State,
} from './state.js';

/** The nodes of one partition, and the members that they knew before this ring. */
interface Side {
  readonly nodes: readonly number[];
  readonly members: Members;
}

/**
 * The Cluster Membership Service engine. The members are the nodes that run it.
 *
 * All nodes have the same `this.state`, because it changes only in methods that all of them run in the same order with the same
 * arguments: `merge`, `activated` and `nodeStopped`. `trackers` and `shown` differ between nodes, so they must not influence it.
 */
export class ClmEngine extends ReplicatedEngine<State> {
  /** No request changes the state, so a user with a grant for the service may make all of them. */
  readonly grantedRequests = 'all';
  readonly servesSatellites = true;
  /** This node's clients that track changes. An owner is one client connection. */
  private readonly trackers = new Set<OwnerId>();
  /** The members that this node has last reported to its clients. */
  private shown: Members = new Map();
  /** The branches of the last merge, which are the same on all nodes. */
  private sides: readonly Side[] = [];

  constructor(context: PluginContext) {
    // A minority has a membership too, so every partition serves. The defaults, with quorum, suit a state that clients change.
    super(context, { ...SERVICE, priority: 10, requireQuorum: false, safe: false }, emptyState());

    // A local handler runs only on the client's node, so it must not change the state. `this.serve` takes an ordered one, which may.
    this.serveLocal(Operations.track, ({ changes }, { owner }) => {
      if (changes) this.trackers.add(owner);
      return viewOf(this.state);
    });
    this.serveLocal(Operations.trackStop, (_nothing, { owner }) => {
      this.trackers.delete(owner);
      return {};
    });
    this.serveLocal(Operations.nodeGet, ({ node }) => {
      const member = this.state.members.get(node === LOCAL_NODE_ID ? this.nodeId : node);
      if (member === undefined) throw invalid(`node ${node} is not a member`);
      return member;
    });
  }

  /** The state as plain data, for operators and tests. */
  dump(): unknown {
    return viewOf(this.state);
  }

  // Clients that end

  /** Only the client's node calls this. */
  protected override clientGone(owner: OwnerId): void {
    this.trackers.delete(owner);
  }

  protected override ownersGone(): void {
    // Every node calls this, to remove what the clients owned in the state. Clients of this service own nothing there.
  }

  // Synchronization, which the base class runs on each new ring

  /** The message that this node sends to all members. Only the node itself knows its name and address. */
  protected override announcement(): Uint8Array {
    const { family, value } = parseAddress(this.machine.address);
    return Announcement.encode({ family, address: value, name: this.machine.name, boot: this.machine.bootNs });
  }

  /** The records for the members that lack this state. A view is small, so it takes one. */
  protected override snapshot(state: State): Iterable<Uint8Array> {
    return [View.encode(viewOf(state))];
  }

  /** A new ring can interrupt a transfer, so the receiver loads the records into this separate state. */
  protected override stage(): State {
    return emptyState();
  }

  protected override load(stage: State, record: Uint8Array): void {
    const view = View.decode(record);
    stage.number = view.number;
    stage.members = membersOf(view);
  }

  /** Each partition has numbered its own views, and no client may see a number fall. `activated` fills in the members. */
  protected override merge(branches: readonly Branch<State>[]): State {
    this.sides = branches.map(({ nodes, state }) => ({ nodes, members: state.members }));
    return { number: Math.max(...branches.map(({ state }) => state.number)), members: new Map() };
  }

  /** All members now have the same state and the same announcements, so they compute the same view without a further message. */
  protected override activated(activation: Activation): void {
    const { participants, ringId, merged } = activation;
    this.reportMissedAbsences(activation);
    const number = this.nextNumber(ringId.seq);
    const members = new Map<number, Member>();
    let differs = participants.size !== this.state.members.size;
    for (const [node, { run, announcement }] of participants) {
      const about = Announcement.decode(announcement);
      const known = merged ? undefined : this.state.members.get(node);
      members.set(node, { node, run, about, initialView: known?.initialView ?? number });
      differs ||= !isSameAnnouncement(known?.about, about);
    }
    if (merged || differs) this.installView(members, number);
    else this.shown = members;
  }

  /** A member has unloaded the service. No new ring forms for that, so `activated` does not run. */
  protected override nodeStopped(node: number): void {
    const rest = [...this.state.members].filter(([other]) => other !== node);
    this.installView(new Map(rest), this.nextNumber(0));
  }

  /** The announcements rebuild the state, so the last node may stop, and restarted nodes need not wait for absent ones. */
  protected override hasStateToKeep(): boolean {
    return false;
  }

  // Views

  /**
   * A node can restart, or be away, so briefly that a partition does not notice. That partition first gets a view without the node, so
   * that its clients see it leave and join. All partitions skip that view's number, because they must agree on the next one.
   */
  private reportMissedAbsences({ participants, ringId, merged }: Activation): void {
    const sides = merged ? this.sides : [{ nodes: [...participants.keys()], members: this.state.members }];
    const stayed = ({ nodes, members }: Side): Members =>
      new Map([...members].filter(([node, { run }]) => nodes.includes(node) && participants.get(node)?.run === run));
    const missedSome = (side: Side): boolean => {
      const rest = stayed(side);
      return [...side.members.keys()].some((node) => participants.has(node) && !rest.has(node));
    };
    if (!sides.some(missedSome)) return;
    const number = this.nextNumber(ringId.seq);
    const own = sides.find(({ nodes }) => nodes.includes(this.nodeId));
    if (own !== undefined && missedSome(own)) this.installView(stayed(own), number);
    this.state.number = number;
  }

  /** The ring's sequence number is stored on disk. A view takes it if it is higher, so numbers grow across a restart of all nodes. */
  private nextNumber(ringSeq: number): number {
    return Math.max(this.state.number + 1, ringSeq);
  }

  private installView(members: Members, number: number): void {
    this.state.number = number;
    this.state.members = members;
    const changes = changesBetween(this.shown, members);
    this.shown = members;
    for (const tracker of this.trackers) this.notify(tracker, transition, { number, changes });
  }
}
