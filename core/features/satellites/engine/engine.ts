import { Nothing, ordered } from '../../../client/protocol/operations.js';
import { capability } from '../../../host/contract/tokens.js';
import { SATELLITES_SERVICE, SatelliteRequest } from '../protocol/satellites.js';
import {
  AttachOrder,
  DetachOrder,
  MoveOrder,
  ParentAnnouncement,
  SatelliteRecords,
  ProxyLostOrder,
  type SatelliteRecord,
} from '../protocol/satellites.proto.js';
import { CsErrorCode } from '../../../base/errors.js';
import { MessageView } from '../../../base/message-view.js';
import type { Timer } from '../../../base/clock.js';
import type { ClientGate } from '../../../host/contract/client-transport.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import type { Client } from '../../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import { sameRing, type Configuration, type RingId } from '../../../base/ring.js';
import type { TurnTask } from '../../../base/turns.js';
import { turnsOf } from '../../../host/turns/scheduler.js';
import { Question, type QuorumState } from '../link/entries.js';
import {
  isNewer,
  type LinkName,
  type LinkTimes,
  type SatelliteLinks,
  type SatelliteLinksPort,
  type ServerOrder,
  type ServerReport,
} from '../server/messages.js';
import { ReplicatedEngine, type Activation } from '../../../replication/replicated-engine.js';
import type { Branch } from '../../../replication/state-transfer.js';
import type { Icmap } from '../../../services/cmap/icmap.js';
import type { CpgEngine } from '../../../services/cpg/engine.js';
import { ValueType } from '../../../services/cmap/protocol.js';
import type { CmapEngine } from '../../../services/cmap/engine.js';
import type { EvsEngine } from '../../../services/evs/engine.js';
import type { QuorumEngine } from '../../../services/quorum/engine.js';
import type { VotequorumEngine } from '../../../services/votequorum/engine.js';
import { announcementOf } from './forwarded-services.js';
import { SatelliteGroups } from './groups.js';
import { IdConflicts } from './id-conflicts.js';
import { LostSatellites } from './lost-satellites.js';
import { movesOf, type Move } from './moves.js';
import { GRANTED_REQUESTS, SatelliteRequests, pageOf } from './requests.js';
import { RingNews } from './ring-news.js';
import { ProxyHandover } from './proxy-handover.js';
import { SatelliteTable } from './table.js';
import { TunnelEnds } from './tunnel-ends.js';

const Orders = {
  attach: ordered(0, AttachOrder, Nothing),
  detach: ordered(1, DetachOrder, Nothing),
  proxyLost: ordered(2, ProxyLostOrder, Nothing),
  move: ordered(3, MoveOrder, Nothing),
} as const;

/** Satellites per snapshot record. */
const RECORD = 100;
const NS_IN_MS = 1_000_000n;
/** Minimum interval between updates of the parents' load to the server. */
const PARENTS_MS = 1000;

/** The capability under which the node provides the satellite server. */
export const SATELLITE_LINKS = capability<SatelliteLinks>('satellite links');

export interface SatellitesOptions {
  /** Votequorum is the quorum provider. */
  readonly counted: boolean;
  /** The node runs EVS. */
  readonly hasEvs?: boolean;
  readonly times: () => LinkTimes;
  /** Whether a ring member runs any version of Chorale. */
  readonly isChorale: (member: number) => boolean;
  /** The gate through which programs on satellites use this node's services. */
  readonly clients: () => ClientGate;
  /** The address:port on which this node accepts satellites. */
  readonly address: string;
}

interface ParentDependencies {
  readonly cmap: CmapEngine;
  readonly quorum: QuorumEngine;
  readonly cpg: CpgEngine;
  readonly votequorum: VotequorumEngine | undefined;
  readonly evs: EvsEngine | undefined;
  readonly links: SatelliteLinks;
  engines(): readonly ServiceEngine[];
}

type OwnLink = Extract<ServerReport, { kind: 'attach' }>;

/**
 * Replicates the table of satellites and their parents among all ring nodes that accept satellites. Each of these nodes runs a server
 * for its own satellites, which this engine keeps informed about the ring.
 */
export class SatellitesEngine extends ReplicatedEngine<SatelliteTable> {
  readonly grantedRequests = GRANTED_REQUESTS;
  readonly administrativeRequests = { [SatelliteRequest.MOVE]: 'move satellites' };
  readonly conflicts: IdConflicts;
  readonly lost: LostSatellites;
  private readonly map: Icmap;
  private readonly cpg: CpgEngine;
  private readonly evs: EvsEngine | undefined;
  private allRelayEvs = false;
  private readonly quorum: QuorumEngine;
  private readonly votequorum: VotequorumEngine | undefined;
  private readonly programs: SatelliteRequests;
  private readonly news: RingNews;
  private readonly groups: SatelliteGroups;
  private readonly handover: ProxyHandover;
  private readonly tunnels: TunnelEnds;
  private readonly parentsTimer: Timer;
  private port: SatelliteLinksPort | undefined;
  /** The links of this node's server. */
  private readonly own = new Map<number, OwnLink>();
  /** The records last published to cmap, programs and the server. */
  private readonly shown = new Map<number, SatelliteRecord>();
  /** Satellites whose changes are not published yet. */
  private readonly unpublished = new Set<number>();
  private readonly publishing: TurnTask;
  private members: readonly number[] = [];
  private ringId: RingId = { representative: 0, seq: 0 };
  /** Members that have shared every ring with this node since the last completed synchronization. */
  private survivors: readonly number[] = [];
  /** The last synchronization merged partitions. */
  private hasMerged = false;
  private unfollowQuorum: (() => void) | undefined;

  constructor(
    context: PluginContext,
    private readonly options: SatellitesOptions,
    private readonly uses: ParentDependencies,
  ) {
    // No catch-up: satellites wait for the ring change, which must end with synchronization.
    super(context, { ...SATELLITES_SERVICE, catchUp: false, requireQuorum: false, safe: false }, new SatelliteTable());
    this.conflicts = new IdConflicts(this.clock, this.log);
    this.lost = new LostSatellites(this.clock);
    ({ cpg: this.cpg, evs: this.evs, quorum: this.quorum, votequorum: this.votequorum } = uses);
    this.map = uses.cmap.map;
    this.serve(Orders.attach, ({ name, address, resumes, ...link }, { node, time }) => {
      const { nodeId, run } = link;
      // The cluster has already seen this satellite's processes leave.
      if (resumes && this.state.satellites.get(nodeId)?.run !== run) {
        if (node === this.nodeId) this.order({ kind: 'givenUp', link });
        return {};
      }
      const sinceMs = Number(time / NS_IN_MS);
      const before = this.state.satellites.get(nodeId);
      if (this.state.attach({ ...link, name, address, parent: node, sinceMs })) {
        // Two parents can each admit a machine before they hear of the other, and both may have started in the same second.
        const isRecent = before?.attached === true && sinceMs - before.sinceMs < this.options.times().leaseMs;
        const isOther = before !== undefined && before.address !== address && (before.run !== run || isRecent);
        if (isOther && node === this.nodeId) this.order({ kind: 'displaced', link });
        this.expiries.stop(`${nodeId}`);
        this.handover.attached(link, node);
      }
      this.publish(nodeId);
      return {};
    });
    this.serve(Orders.detach, ({ silentMs, graceful, ...link }, { node, time }) => {
      const isLost = this.state.detach(link, Number(time / NS_IN_MS));
      this.handover.finished(link, node);
      if (!isLost) return {};
      if (graceful) this.giveUp(link.nodeId, node);
      else this.awaitReturn(link.nodeId, silentMs);
      this.publish(link.nodeId);
      return {};
    });
    this.serve(Orders.proxyLost, (proxy) => {
      // The sender of this operation may have been in another partition.
      if (this.participants.get(proxy.proxyNode)?.run !== proxy.proxyRun) this.handover.proxyLost(proxy);
      return {};
    });
    this.serve(Orders.move, (order) => {
      const moves = this.movesOf(order).filter(({ satellite }) => this.own.has(satellite));
      if (moves.length > 0) this.order({ kind: 'move', moves });
      return {};
    });
    // The operations above are for nodes only. Requests of programs replace them.
    this.programs = new SatelliteRequests(
      (after, done) => done(CsErrorCode.OK, pageOf(this.state.satellites.values(), after)),
      undefined,
      (order) => this.askToMove(order),
    );
    this.requests.splice(0, this.requests.length, ...this.programs.handlers);
    this.flowControlled.clear();
    this.unanswered.clear();
    this.news = new RingNews({
      clock: this.clock,
      map: this.map,
      times: options.times,
      quorum: () => this.quorumState(),
      services: () => announcementOf(this.enginesWithClients(), this.allRelayEvs ? this.evs : undefined),
      order: (order) => this.order(order),
      place: () => this.groups.tap.place,
    });
    this.groups = new SatelliteGroups({
      clock: this.clock,
      cpg: this.cpg,
      evs: this.evs,
      log: this.log,
      proxies: () => this.state.proxies,
      isChorale: options.isChorale,
      proxiedNodes: () => this.proxiedNodes(),
      order: (order) => this.order(order),
    });
    this.tunnels = new TunnelEnds(
      options.clients,
      (link, entry) => this.order({ kind: 'tunnel', link, entry }),
      (work) => context.clock.timer(work).start(0),
      context.service,
    );
    this.tunnels.order = this.groups.tunnelOrder;
    this.handover = new ProxyHandover({
      nodeId: this.nodeId,
      log: this.log,
      groups: this.groups,
      table: () => this.state,
      participants: () => this.participants,
      finish: (link) => this.detach(link),
      reportLost: (proxy) => this.command(Orders.proxyLost, proxy),
      tell: (order) => this.order(order),
    });
    this.parentsTimer = this.clock.timer(() => this.sendParents());
    this.publishing = turnsOf(context).task(() => this.publishNext());
  }

  start(): void {
    this.groups.start();
    this.news.start();
    this.unfollowQuorum = this.quorum.onReport(() => {
      // Any service may report this loss to its clients, in a form that the tunnel does not know.
      if (!this.quorum.quorate) this.groups.tunnelOrder.release();
      this.news.quorumChanged();
    });
    this.port = this.uses.links.open((report) => this.reported(report));
  }

  override stop(): void {
    this.unfollowQuorum?.();
    this.news.stop();
    this.groups.stop();
    this.tunnels.stop();
    this.port?.close();
    this.port = undefined;
    super.stop();
  }

  isolated(): void {
    this.unfollowQuorum?.();
    this.news.stop();
    this.groups.stop();
  }

  override clientDisconnected(client: Client): void {
    this.programs.remove(client);
    super.clientDisconnected(client);
  }

  configurationChanged(configuration: Configuration): void {
    const { kind, ringId, members } = configuration;
    if (kind === 'regular') this.groups.begin(ringId, members);
    this.groups.evs?.configurationChanged(configuration);
  }

  ringLeft(): void {
    this.news.interrupted();
  }

  override syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.members = members;
    this.survivors = this.survivors.filter((node) => transitional.includes(node));
    this.ringId = ringId;
    this.news.interrupted();
    super.syncInit(transitional, members, ringId);
  }

  override syncActivate(): void {
    const before = this.state;
    super.syncActivate();
    const unheard = this.state.unheardBy(before);
    this.groups.compared(unheard, this.hasMerged);
  }

  /** For `chorale status`. */
  get counts(): { readonly own: number; readonly attached: number; readonly orphaned: number } {
    const all = [...this.state.satellites.values()];
    const attached = all.filter((one) => one.attached).length;
    return { own: this.own.size, attached, orphaned: all.length - attached };
  }

  dump(limit = Infinity): unknown {
    return [...this.state.satellites.values()].slice(0, limit);
  }

  protected override announcement(): Uint8Array {
    return ParentAnnouncement.encode({ address: this.options.address, ...(this.evs && { relaysEvs: true }) });
  }

  /** The satellites register again. */
  protected override hasStateToKeep(): boolean {
    return false;
  }

  protected override stage(): SatelliteTable {
    return new SatelliteTable();
  }

  protected override snapshot(table: SatelliteTable): Iterable<Uint8Array> {
    return this.recordsOf(table, [...table.satellites.values()]);
  }

  /** Each node dates the loss of a parent by its own clock. Only the list of satellites shows that time. */
  protected override comparedRecords(table: SatelliteTable): Iterable<Uint8Array> {
    return this.recordsOf(
      table,
      Array.from(table.satellites.values(), (record) => ({ ...record, sinceMs: 0 })),
    );
  }

  private *recordsOf({ stamp, proxies }: SatelliteTable, all: SatelliteRecord[]): Iterable<Uint8Array> {
    const heard = [...proxies.all.values()];
    // At least one record, because the stamp is needed even without satellites.
    for (let at = 0; at === 0 || at < Math.max(all.length, heard.length); at += RECORD) {
      const to = at + RECORD;
      yield SatelliteRecords.encode({ stamp, satellites: all.slice(at, to), proxies: heard.slice(at, to) });
    }
  }

  protected override load(stage: SatelliteTable, record: Uint8Array): void {
    const { stamp, satellites, proxies } = SatelliteRecords.decode(record);
    stage.stamp = stamp;
    for (const one of satellites) stage.satellites.set(one.nodeId, one);
    for (const one of proxies) stage.proxies.all.set(one.nodeId, one);
  }

  protected override merge(branches: readonly Branch<SatelliteTable>[]): SatelliteTable {
    return SatelliteTable.merged(branches);
  }

  protected override ownersGone(): void {
    // Satellites belong to parents, not to programs.
  }

  protected override activated({ participants, ringId, merged }: Activation): void {
    this.hasMerged = merged;
    this.allRelayEvs =
      this.groups.unsupportedMembers.length === 0 &&
      [...participants.values()].every(({ announcement }) => ParentAnnouncement.decode(announcement).relaysEvs);
    const { state } = this;
    const haveJoined = this.members.some((node) => !this.survivors.includes(node));
    this.survivors = this.members;
    const now = Number(this.machine.epochNs() / NS_IN_MS);
    state.keepParents(new Set(participants.keys()), now);
    for (const { nodeId, attached } of state.satellites.values()) {
      if (attached) this.expiries.stop(`${nodeId}`);
      // The full timeout restarts: a joining node may have shared a quorate ring with the satellite, or left nodes that still do.
      else this.awaitReturn(nodeId, 0);
    }
    for (const nodeId of state.satellites.keys()) if (this.hasChanged(nodeId)) this.unpublished.add(nodeId);
    for (const nodeId of this.shown.keys()) if (!state.satellites.has(nodeId)) this.unpublished.add(nodeId);
    this.publishing.schedule();
    this.handover.activated(this.quorumState().quorate, haveJoined);
    this.correct();
    this.news.settled(ringId, this.members);
    this.parentsTimer.start(0);
  }

  protected override nodeStopped(node: number): void {
    const now = Number(this.machine.epochNs() / NS_IN_MS);
    const others = [...this.participants.keys()].filter((other) => other !== node);
    for (const nodeId of this.state.keepParents(new Set(others), now)) {
      this.awaitReturn(nodeId, 0);
      this.publish(nodeId);
    }
    this.handover.stopped(node);
  }

  protected override expired(key: string): void {
    const nodeId = Number(key);
    const record = this.state.satellites.get(nodeId);
    if (record?.attached !== false) return;
    // The satellites of a partition without quorum have moved to the other one.
    if (this.quorum.quorate) this.lost.add(record);
    this.giveUp(nodeId, [...this.participants.keys()][0]!);
    this.publish(nodeId);
  }

  /** Removes a satellite. Node `by` multicasts the leaves of its processes. */
  private giveUp(satellite: number, by: number): void {
    this.state.satellites.delete(satellite);
    this.state.proxies.end(satellite);
    this.groups.forget(satellite);
    if (by === this.nodeId) this.groups.removeProcesses(satellite);
  }

  /**
   * The satellites whose processes this node lists in CPG's synchronization: its own and, on the lowest surviving member, those whose
   * parent did not survive.
   */
  private proxiedNodes(): number[] {
    const here = [...this.participants.keys()].filter((node) => this.survivors.includes(node));
    return [...this.state.satellites.values()]
      .filter(({ parent }) => (here.includes(parent) ? parent : here[0]) === this.nodeId)
      .map(({ nodeId }) => nodeId);
  }

  /** Starts the removal timeout. By the time it expires, the satellite's lease has expired too. */
  private awaitReturn(nodeId: number, silentMs: number): void {
    const { goneMs } = this.options.times();
    this.expiries.start(`${nodeId}`, Math.max(0, goneMs - silentMs), ++this.state.stamp);
  }

  /** Reconciles the table with this node's actual links. */
  private correct(): void {
    for (const { nodeId, run, link, parent, attached } of this.state.satellites.values()) {
      if (parent !== this.nodeId || !attached || this.own.has(nodeId)) continue;
      this.detach({ nodeId, run, link });
    }
    for (const own of this.own.values()) {
      const known = this.state.satellites.get(own.link.nodeId);
      if (known === undefined || isNewer(own.link, known)) this.attach(own);
    }
  }

  private reported(report: ServerReport): void {
    switch (report.kind) {
      case 'ready':
        // The server may replace one that failed and lost all its links.
        this.own.clear();
        this.cpg.slowReaders.forgetLinks();
        this.tunnels.stop();
        this.news.sendSnapshot();
        this.sendParents();
        for (const record of this.shown.values()) this.sendHolder(record);
        this.correct();
        return;
      case 'attach':
        this.own.set(report.link.nodeId, report);
        return this.attach(report);
      case 'send':
        return this.groups.send(report);
      case 'backlog':
        return this.cpg.slowReaders.linkIs(report.nodeId, report.level);
      case 'settled':
        if (sameRing(report.ringId, this.ringId)) this.handover.settled();
        return;
      case 'tunnelSent':
        return this.tunnels.sent(report.link, report.weight);
      case 'tunnel':
        return this.tunnels.came(report.link, report.entry);
      case 'detach': {
        const { link, silentMs, graceful } = report;
        if (this.own.get(link.nodeId)?.link.link === link.link) {
          this.own.delete(link.nodeId);
          this.tunnels.linkLost(link.nodeId);
        }
        this.detach(link, Math.floor(silentMs), graceful);
        return;
      }
      case 'ask':
        return this.asked(report);
      case 'conflict':
        return this.conflicts.refused(report, this.options.times().goneMs);
      case 'log':
        this.log.log(report.severity, report.text);
    }
  }

  private attach({ link, name, address, resumes }: OwnLink): void {
    this.command(Orders.attach, { ...link, name, address, resumes });
  }

  /** Announces the loss of a link, after all messages that this node has multicast for it. */
  private detach(link: LinkName, silentMs = 0, graceful = false): void {
    this.groups.finish(link);
    this.command(Orders.detach, { ...link, silentMs, graceful });
  }

  private asked({ link, call, question, body }: ServerReport & { readonly kind: 'ask' }): void {
    const answer = (error: number, data: Uint8Array = new Uint8Array(0)): void =>
      this.order({ kind: 'answer', link, call, error, data });
    if (question === Question.PROCESSES) {
      const processes = this.groups.processes(body);
      return processes === undefined ? answer(CsErrorCode.ERR_TOO_BIG) : answer(CsErrorCode.OK, processes);
    }
    if (question !== Question.SATELLITES) return answer(CsErrorCode.ERR_NOT_SUPPORTED);
    if (body.length !== 4) return answer(CsErrorCode.ERR_INVALID_PARAM);
    answer(CsErrorCode.OK, pageOf(this.state.satellites.values(), MessageView.over(body).u32(0)));
  }

  private askToMove(order: MoveOrder): { readonly error: number; readonly asked: number } {
    const { satellites, from, to } = order;
    const isKnown =
      satellites.every((nodeId) => this.state.satellites.has(nodeId)) &&
      [from, to].every((node) => node === 0 || this.participants.has(node));
    if (!isKnown) return { error: CsErrorCode.ERR_NOT_EXIST, asked: 0 };
    const { length } = this.movesOf(order);
    if (length > 0) this.command(Orders.move, order);
    return { error: CsErrorCode.OK, asked: length };
  }

  private movesOf(order: MoveOrder): readonly Move[] {
    return movesOf(this.state.satellites.values(), [...this.participants.keys()], order);
  }

  private order(order: ServerOrder): void {
    this.port?.order(order);
  }

  /** A ring change may affect thousands of satellites, so they are published in steps that do not delay the token. */
  private publishNext(): boolean {
    const [nodeId] = this.unpublished;
    if (nodeId !== undefined) this.publish(nodeId);
    return this.unpublished.size > 0;
  }

  private hasChanged(nodeId: number): boolean {
    const [record, before] = [this.state.satellites.get(nodeId), this.shown.get(nodeId)];
    return record !== before && !(record && before && isSame(record, before));
  }

  /** Publishes a satellite's record, if it has changed. */
  private publish(nodeId: number): void {
    const record = this.state.satellites.get(nodeId);
    const before = this.shown.get(nodeId);
    this.unpublished.delete(nodeId);
    if (!this.hasChanged(nodeId)) return;
    if (record?.attached !== true) this.conflicts.holderLost(nodeId);
    if (!this.parentsTimer.running) this.parentsTimer.start(PARENTS_MS);
    if (record === undefined) {
      this.shown.delete(nodeId);
      for (const name of ['name', 'parent', 'state']) this.map.delete(`runtime.satellites.${nodeId}.${name}`);
      this.order({ kind: 'forgotten', nodeId });
      this.programs.tell({ ...before!, attached: false }, true);
      const text = `satellite ${nodeId} (${before!.name}) is gone`;
      if (this.lost.has(nodeId)) this.log.log('warning', `${text}: it has stopped answering`);
      else this.log.log('notice', text);
      return;
    }
    this.shown.set(nodeId, record);
    this.lost.returned(nodeId);
    this.publishKeys(record);
    this.sendHolder(record);
    this.updateServer(record);
    this.programs.tell(record, false);
  }

  private publishKeys({ nodeId, name, parent, attached }: SatelliteRecord): void {
    const { map } = this;
    const path = `runtime.satellites.${nodeId}`;
    map.setString(`${path}.name`, name);
    map.setNumber(`${path}.parent`, ValueType.U32, parent);
    map.setString(`${path}.state`, attached ? 'attached' : 'orphaned');
  }

  private sendHolder({ nodeId, run, address, attached }: SatelliteRecord): void {
    this.order({ kind: 'holder', nodeId, holder: { run, address, attached } });
  }

  private updateServer({ nodeId, run, link, parent, attached }: SatelliteRecord): void {
    const own = this.own.get(nodeId)?.link;
    if (parent !== this.nodeId) {
      if (own !== undefined && isNewer({ run, link }, own)) {
        this.own.delete(nodeId);
        this.tunnels.linkLost(nodeId);
      }
      this.order({ kind: 'superseded', nodeId, by: { run, link } });
    } else if (attached && own?.run === run && own.link === link) this.order({ kind: 'attached', link: own });
  }

  private sendParents(): void {
    const counts = new Map([...this.participants.keys()].map((node) => [node, 0]));
    for (const { parent, attached } of this.state.satellites.values()) {
      if (attached) counts.set(parent, (counts.get(parent) ?? 0) + 1);
    }
    const parents = [...this.participants].map(([nodeId, { announcement }]) => ({
      nodeId,
      satellites: counts.get(nodeId)!,
      address: ParentAnnouncement.decode(announcement).address,
    }));
    this.order({ kind: 'parents', parents });
  }

  private enginesWithClients(): ServiceEngine[] {
    const { serviceNames = [] } = this.options.clients();
    const engines = this.uses.engines();
    return serviceNames.flatMap((name) => engines.find((engine) => engine.name === name) ?? []);
  }

  private quorumState(): QuorumState {
    const { quorate, members } = this.quorum.report;
    const shown = members.length > 0 ? members : this.members;
    const votes = this.votequorum?.voteCount ?? { expected: 0, total: 0, needed: 0, flags: 0 };
    return { ...votes, quorate, members: shown };
  }
}

function isSame(a: SatelliteRecord, b: SatelliteRecord): boolean {
  return a.run === b.run && a.link === b.link && a.parent === b.parent && a.attached === b.attached;
}
