import { ReplicatedEngine, type Activation, type Branch, type OwnerId, type PluginContext } from 'chorale/sdk/engine';
import { invalid } from 'chorale/sdk/library';
import { parseAddress } from './address.js';
import { Announcement, View, type Member } from './messages.proto.js';
import { ClusterChange, LOCAL_NODE_ID, Operations, SERVICE, transition } from './protocol.js';

type Members = ReadonlyMap<number, Member>;

interface State {
  number: number;
  /** By node id, ascending. */
  members: Members;
}

/** A branch as it was before the merge. */
interface Side {
  readonly nodes: readonly number[];
  readonly members: Members;
}

/**
 * The Cluster Membership Service engine. The members are the nodes that run it. Each announces itself at every synchronization, so a
 * node becomes a member together with its record. Synchronization produces the same view on all nodes, numbered higher than any that a
 * member has seen. The view is replicated for the sake of its numbers; trackers are local to their node.
 */
export class ClmEngine extends ReplicatedEngine<State> {
  readonly grantedRequests = 'all';
  readonly servesSatellites = true;
  private readonly trackers = new Set<OwnerId>();
  /** The members last reported to local clients. */
  private shown: Members = new Map();
  /** The branches of the last merge. */
  private sides: readonly Side[] = [];

  constructor(context: PluginContext) {
    super(context, { ...SERVICE, priority: 10, requireQuorum: false, safe: false }, emptyState());
    this.serveLocal(Operations.track, ({ changes }, { owner }) => {
      if (changes) this.trackers.add(owner);
      return this.view(this.state);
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

  dump(): unknown {
    return this.view(this.state);
  }

  protected override announcement(): Uint8Array {
    const { family, value } = parseAddress(this.machine.address);
    return Announcement.encode({ family, address: value, name: this.machine.name, boot: this.machine.bootNs });
  }

  /** The state describes the members. */
  protected override hasStateToKeep(): boolean {
    return false;
  }

  protected override stage(): State {
    return emptyState();
  }

  protected override snapshot(state: State): Iterable<Uint8Array> {
    return [View.encode(this.view(state))];
  }

  protected override load(stage: State, record: Uint8Array): void {
    const { number, members } = View.decode(record);
    stage.number = number;
    stage.members = new Map(members.map((member) => [member.node, member]));
  }

  /** `activated` determines the new members. */
  protected override merge(branches: readonly Branch<State>[]): State {
    this.sides = branches.map(({ nodes, state }) => ({ nodes, members: state.members }));
    return { number: Math.max(...branches.map(({ state }) => state.number)), members: new Map() };
  }

  protected override ownersGone(): void {
    // No client state is replicated.
  }

  protected override clientGone(owner: OwnerId): void {
    this.trackers.delete(owner);
  }

  protected override activated({ participants, ringId, merged }: Activation): void {
    const sides = merged ? this.sides : [{ nodes: [...participants.keys()], members: this.state.members }];
    // If a node was away so briefly that a partition did not notice, it is reported as left and rejoined, in two views. The first view
    // is specific to that partition.
    const stayed = ({ nodes, members }: Side): Members =>
      new Map([...members].filter(([node, { run }]) => nodes.includes(node) && participants.get(node)?.run === run));
    const missedSome = (side: Side): boolean => {
      const rest = stayed(side);
      return [...side.members.keys()].some((node) => participants.has(node) && !rest.has(node));
    };
    if (sides.some(missedSome)) {
      const number = this.nextNumber(ringId.seq);
      const own = sides.find(({ nodes }) => nodes.includes(this.nodeId));
      if (own !== undefined && missedSome(own)) this.change(stayed(own), number);
      this.state.number = number;
    }
    const number = this.nextNumber(ringId.seq);
    const members = new Map<number, Member>();
    let differs = participants.size !== this.state.members.size;
    for (const [node, { run, announcement }] of participants) {
      const about = Announcement.decode(announcement);
      const known = merged ? undefined : this.state.members.get(node);
      members.set(node, { node, run, about, initialView: known?.initialView ?? number });
      differs ||= !sameAnnouncement(known?.about, about);
    }
    if (merged || differs) this.change(members, number);
    else this.shown = members;
  }

  protected override nodeStopped(node: number): void {
    const rest = [...this.state.members].filter(([other]) => other !== node);
    this.change(new Map(rest), this.nextNumber(0));
  }

  /** A view takes the ring sequence number if that is higher, so that view numbers grow across a restart of all nodes. */
  private nextNumber(ringSeq: number): number {
    return Math.max(this.state.number + 1, ringSeq);
  }

  /** Installs a new view and notifies the local trackers. */
  private change(members: Members, number: number): void {
    this.state.number = number;
    this.state.members = members;
    const left = [...this.shown.values()].filter(({ node }) => !members.has(node));
    const changes = [
      ...[...members.values()].map((member) => ({ member, change: this.changeOf(member) })),
      ...left.map((member) => ({ member, change: ClusterChange.LEFT })),
    ].sort((a, b) => a.member.node - b.member.node);
    this.shown = members;
    for (const tracker of this.trackers) this.notify(tracker, transition, { number, changes });
  }

  private changeOf({ node, run, about }: Member): ClusterChange {
    const known = this.shown.get(node);
    if (known === undefined || known.run !== run) return ClusterChange.JOINED;
    return sameAnnouncement(known.about, about) ? ClusterChange.NO_CHANGE : ClusterChange.RECONFIGURED;
  }

  private view({ number, members }: State): View {
    return { number, members: [...members.values()] };
  }
}

function emptyState(): State {
  return { number: 0, members: new Map() };
}

function sameAnnouncement(a: Announcement | undefined, b: Announcement | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return a.name === b.name && a.boot === b.boot && a.family === b.family && a.address.join() === b.address.join();
}
