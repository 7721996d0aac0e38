import { nodeList, type NodeNames } from '../../base/node-list.js';
import type { PeerState, PeerStates } from '../../base/peer-states.js';
import { SERVICE_IDS, SHARED_SERVICE_ID } from '../../base/service-table.js';
import { VOTER_SERVICES, authorityOf } from '../../host/authority/authority.js';
import { recovering, unavailable, type Availability } from './availability.js';
import type { LocalCopy } from './local-copy.js';
import type { Report } from './messages.proto.js';
import type { Rounds } from './rounds.js';

/** An empty node that knows of no other one waits at least so long for a running ring. Totem finds one within a few `merge` intervals. */
export const LISTENING_MS = 2000;

type Objection = Pick<Report, 'awaited' | 'asking'>;

/** Keeps an empty node from founding a cluster while a node that takes no part in the round may have a state. */
export class Founding {
  private readonly known = new Map<number, PeerState>();
  private readonly asked = new Set<number>();
  /** This node has a state, so it never founds a cluster again. */
  private isOver = false;
  private reported = '';
  /** The members that have reported on the ring with this sequence number. */
  private reporters: { readonly seq: number; readonly nodes: readonly number[] } | undefined;
  /** The last round ended without an epoch, and no other has begun. */
  private isWaiting = false;
  /** Without a nodelist there is nobody to ask, and any ring is a majority. This then says whether another ring may be the cluster. */
  private mayMissCluster = (): boolean => false;
  /** Undefined: this node cannot ask, and takes absent nodes to be down. */
  private readonly peers: PeerStates | undefined;

  /** @param outdated this node's report no longer holds */
  constructor(
    private readonly copy: Pick<
      LocalCopy<unknown>,
      'context' | 'service' | 'charter' | 'report' | 'isLoading' | 'sawHistory'
    >,
    private readonly rounds: Rounds,
    private readonly outdated: () => void,
  ) {
    this.peers = copy.context.cluster!.peerStates;
  }

  start(): void {
    this.peers?.answerWith(() => (this.copy.isLoading ? undefined : hasState(this.copy.report())));
    const { votes, expectedVotes, ownVotes } = this.copy.context.cluster!.rules();
    if (this.peers === undefined || votes.size > 0 || expectedVotes > ownVotes) return;
    if (VOTER_SERVICES.includes(this.copy.service.name)) this.listen();
    else this.followAuthority();
  }

  /** Asks the absent nodes. Call it periodically. */
  poll(): void {
    for (const node of this.absent()) {
      // The first round shows which members have to be asked.
      if (this.asked.has(node) || (this.rounds.ringMembers.includes(node) && !this.knowsReporters)) continue;
      this.asked.add(node);
      this.peers!.ask(node, (state) => this.onAnswer(node, state));
    }
  }

  /** The fields for this node's report. An objection also sets `damaged`, which keeps empty members from founding a cluster. */
  report(): Objection & { damaged?: true } {
    const objection = this.objection();
    this.reported = JSON.stringify(objection);
    this.isWaiting = false;
    if (objection.asking) this.poll();
    return { ...objection, ...(objects(objection) && { damaged: true }) };
  }

  decided(reports: readonly Report[], hasEpoch: boolean): void {
    this.reporters = { seq: this.rounds.current!.seq, nodes: reports.map(({ member }) => member!.node) };
    for (const node of this.rounds.ringMembers.filter((one) => this.takesPart(one))) {
      const report = reports.find(({ member }) => member?.node === node);
      if (report?.history !== undefined) this.known.set(node, 'state');
      else if (report?.loading !== true) this.known.delete(node);
    }
    const used = reports.find((report) => report.used)?.history;
    if (used !== undefined) this.copy.sawHistory(used.id);
    this.isWaiting = !hasEpoch;
    if (this.isWaiting && this.objection().asking) this.poll();
    this.review();
  }

  private onAnswer(node: number, state: PeerState | 'failed'): void {
    this.asked.delete(node);
    if (state === 'failed' || this.takesPart(node)) return;
    // A node keeps its state while it restarts with the new nodelist.
    if (state !== 'down' || !this.mayHaveState(node)) this.known.set(node, state);
    this.review();
  }

  private listen(): void {
    this.mayMissCluster = () => true;
    const { clock, ring } = this.copy.context;
    const timer = clock.timer(() => {
      this.mayMissCluster = () => false;
      this.review();
    });
    // A ring that still counts this node as a member ignores it until the token is lost.
    timer.start(Math.max(LISTENING_MS, ring.extensions?.contact?.timeoutMs ?? 0));
  }

  /** The stored voters tell a new service that the cluster has other nodes. */
  private followAuthority(): void {
    const authority = authorityOf(this.copy.context);
    this.mayMissCluster = () => !authority.mayDecide;
    authority.follow(() => this.review());
  }

  private review(): void {
    if (this.isWaiting && this.reported !== JSON.stringify(this.objection())) this.outdated();
  }

  private objection(): Objection {
    const absent = this.absent();
    // Taking a node off the nodelist does not accept the loss of its state.
    const holders = [...this.known.keys()].filter((node) => this.known.get(node) === 'state');
    const awaited = [...new Set([...absent, ...this.outside(holders)])].filter((node) => this.mayHaveState(node));
    return {
      awaited,
      asking: absent.some((node) => !this.known.has(node)) || (this.mayMissCluster() && this.mayFound()),
    };
  }

  private mayHaveState(node: number): boolean {
    const state = this.known.get(node);
    return state === 'state' || state === 'unknown';
  }

  private absent(): number[] {
    return this.isOver ? [] : this.outside([...this.copy.context.cluster!.rules().votes.keys()]);
  }

  private get knowsReporters(): boolean {
    return this.reporters !== undefined && this.reporters.seq === this.rounds.current?.seq;
  }

  /** A member that has not loaded the service may still store its state. Corosync cannot be asked. */
  private takesPart(node: number): boolean {
    if (!this.rounds.ringMembers.includes(node)) return false;
    const { context, service } = this.copy;
    const services = context.ring.servicesOf?.(node);
    if (services?.has(SERVICE_IDS.maintenance) !== true) return true;
    if (this.knowsReporters) return this.reporters!.nodes.includes(node);
    return service.id !== SHARED_SERVICE_ID && services.has(service.id);
  }

  /** The given nodes that take no part in the round, if this node is empty and no charter decides. */
  private outside(nodes: readonly number[]): number[] {
    const { nodeId } = this.copy.context;
    return this.mayFound() ? nodes.filter((node) => node !== nodeId && !this.takesPart(node)) : [];
  }

  private mayFound(): boolean {
    if (this.isOver || this.peers === undefined || this.copy.isLoading || this.copy.charter) return false;
    const stored = this.copy.report();
    this.isOver = stored.history !== undefined;
    return !hasState(stored);
  }
}

function hasState({ damaged, history }: Pick<Report, 'damaged' | 'history'>): boolean {
  return damaged || history !== undefined;
}

function objects({ awaited, asking }: Objection): boolean {
  return asking || awaited.length > 0;
}

/** Whether the member's files are damaged: see `Founding.report` for the other use of that field. */
export function isDamaged(report: Report): boolean {
  return report.damaged && !objects(report);
}

/** Why these empty members, which are a majority, found no cluster yet. */
export function foundingDelay(
  service: string,
  reports: readonly Report[],
  ringMembers: readonly number[],
  names: NodeNames,
): Availability | undefined {
  if (reports.some(isDamaged) || !reports.some(objects)) return undefined;
  const awaited = [...new Set(reports.flatMap((report) => report.awaited))].sort((a, b) => a - b);
  if (awaited.length === 0) return recovering('the members are empty, and look for a node with a state');
  const cause = awaited.every((node) => ringMembers.includes(node))
    ? 'which may store a state of this service without running it; load the service there'
    : "which ran outside this ring and may have the cluster's state; restart or reload Chorale there with the same nodes and key as here";
  return unavailable(
    'waiting',
    `the members are empty, and are waiting for ${nodeList(awaited, names)}, ${cause}, or, to begin with an empty state, run on any member: chorale accept-loss ${service}`,
  );
}
