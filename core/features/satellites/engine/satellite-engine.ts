import { u32Bytes } from '../../../base/bytes.js';
import { CsErrorCode } from '../../../base/errors.js';
import { MessageView } from '../../../base/message-view.js';
import { sameRing, type MessageReceiver, type RingId } from '../../../base/ring.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import type { Client, RequestHandler } from '../../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import { ValueType } from '../../../services/cmap/protocol.js';
import type { CmapEngine } from '../../../services/cmap/engine.js';
import { SATELLITES_SERVICE } from '../protocol/satellites.js';
import { ListReply, type SatelliteRecord } from '../protocol/satellites.proto.js';
import { Question, type KeyChange, type QuorumState } from '../link/entries.js';
import { Satellite, type SatelliteListener, type SatelliteOptions, type LinkStatus } from '../satellite/satellite.js';
import type { Icmap } from '../../../services/cmap/icmap.js';
import type { QuorumEngine } from '../../../services/quorum/engine.js';
import type { VotequorumObserver } from '../../../services/votequorum/observer.js';
import type { SatelliteCpgEngine } from './cpg-engine.js';
import { SERVICES_KEY } from './forwarded-services.js';
import { GRANTED_REQUESTS, SatelliteRequests } from './requests.js';
import { RingCopy, type RingNode } from './ring-copy.js';
import { SatelliteEvs } from './satellite-evs.js';
import type { Tunnel } from './tunnel.js';

/** The link's dependencies that the node provides. */
export type SatelliteBindings = Pick<SatelliteOptions, 'streams' | 'cipher' | 'key' | 'name' | 'parents' | 'prefers'>;

export interface SatelliteStatus extends LinkStatus {
  readonly ringId: RingId;
  readonly members: readonly number[];
  /** Undefined before the first parent. */
  readonly word: QuorumState | undefined;
  readonly quorate: boolean;
  readonly nodes: readonly RingNode[];
}

const RUN = 'run';
/** The last announcement. A restarted satellite has those sockets before it has a parent, so that C programs are told to try again. */
const SERVICES = 'services';
/** Polling interval of the satellite list while programs follow it. */
const POLL_MS = 5000;
const NS_IN_S = 1_000_000_000n;

/** The satellites service on a satellite. It owns the link to the parent and feeds the node's other services from it. */
export class SatelliteEngine implements ServiceEngine, SatelliteListener {
  readonly name = SATELLITES_SERVICE.name;
  readonly id = SATELLITES_SERVICE.id;
  readonly priority = 3;
  readonly version = 0;
  readonly messages: readonly MessageReceiver[] = [];
  readonly requests: readonly (RequestHandler | undefined)[];
  readonly grantedRequests = GRANTED_REQUESTS;
  private readonly programs: SatelliteRequests;
  private readonly satellite: Satellite;
  private readonly map: Icmap;
  private readonly quorum: QuorumEngine;
  private readonly votequorum: VotequorumObserver;
  private readonly copy: RingCopy;
  private readonly pollTimer;
  /** The satellite list as last reported to followers. */
  private known: Map<number, SatelliteRecord> | undefined;
  private ringId: RingId = { representative: 0, seq: 0 };
  private members: readonly number[] = [];
  private word: QuorumState | undefined;
  private told = '';
  private storedServices: string | undefined;

  constructor(
    private readonly context: PluginContext,
    outside: SatelliteBindings,
    private readonly tunnel: Tunnel,
    {
      cpg,
      cmap,
      quorum,
      votequorum,
    }: { cpg: SatelliteCpgEngine; cmap: CmapEngine; quorum: QuorumEngine; votequorum: VotequorumObserver },
  ) {
    this.map = cmap.map;
    this.quorum = quorum;
    this.votequorum = votequorum;
    const { clock, entropy, log, nodeId } = context;
    this.copy = new RingCopy(this.map);
    this.pollTimer = clock.timer(() => this.pollList());
    this.programs = new SatelliteRequests(
      (after, done) => this.satellite.ask(Question.SATELLITES, u32Bytes(after), done),
      (isFollowed) => this.followed(isFollowed),
    );
    this.requests = this.programs.handlers;
    cpg.ask = (...question) => this.satellite.ask(...question);
    this.satellite = new Satellite({
      ...outside,
      clock,
      entropy,
      log,
      nodeId,
      run: () => this.newRun(),
      listener: this,
      cpg,
      tunnel,
    });
    tunnel.evs = new SatelliteEvs(cpg, log, () => tunnel.checkCurrent());
    tunnel.send = (entry) => this.satellite.tunnel(entry);
  }

  start(): void {
    const { map, context } = this;
    // corosync-quorumtool identifies the local node by this key.
    map.setNumber('runtime.votequorum.this_node_id', ValueType.U32, context.nodeId);
    const stored = context.store.load(SERVICES);
    this.storedServices = stored && new TextDecoder().decode(stored);
    this.tunnel.expect(this.storedServices);
    this.moved(this.satellite.linkStatus);
    this.satellite.start();
  }

  finishStop(done: () => void): void {
    this.tunnel.handOver(done);
  }

  stop(): void {
    this.pollTimer.stop();
    this.satellite.leave();
  }

  clientDisconnected(client: Client): void {
    this.programs.remove(client);
  }

  /** For `chorale status`. */
  get status(): SatelliteStatus {
    const { satellite, ringId, members, word, copy } = this;
    return { ...satellite.linkStatus, ringId, members, word, quorate: satellite.quorate, nodes: copy.nodes };
  }

  dump(): unknown {
    return this.status;
  }

  // SatelliteListener

  cluster(ringId: RingId, members: readonly number[], word: QuorumState, quorate: boolean): void {
    const text = JSON.stringify([ringId, members, word, quorate]);
    if (text === this.told) return;
    this.told = text;
    this.word = word;
    const { quorum, votequorum } = this;
    if (!sameRing(ringId, this.ringId) || members.join() !== this.members.join()) {
      const stayed = this.members.filter((nodeId) => members.includes(nodeId));
      this.ringId = ringId;
      this.members = members;
      quorum.syncInit(stayed, members, ringId);
      quorum.syncActivate();
    }
    const votesOf = (id: number): number => this.copy.nodes.find(({ nodeId }) => nodeId === id)?.votes ?? 1;
    votequorum.counted({ ...word, ringId, quorate, votesOf });
    quorum.decide({ quorate, members: word.members, ringId });
  }

  keys(news: readonly KeyChange[], isFull: boolean): void {
    this.copy.update(news, isFull);
    if (!isFull && !news.some(({ key }) => key === SERVICES_KEY)) return;
    const announcement = this.map.string(SERVICES_KEY);
    this.tunnel.announced(announcement);
    if (announcement === undefined || announcement === this.storedServices) return;
    this.storedServices = announcement;
    this.context.store.save(SERVICES, new TextEncoder().encode(announcement));
  }

  moved({ state, parent }: LinkStatus): void {
    const { map, context } = this;
    map.setNumber('runtime.satellite.parent', ValueType.U32, parent);
    map.setString('runtime.satellite.state', state);
    map.setNumber('runtime.satellite.since', ValueType.U64, context.machine.epochNs() / NS_IN_S);
  }

  /** The start time in seconds, but always higher than the previous run, even if the wall clock went back. */
  private newRun(): number {
    const { store, machine } = this.context;
    const stored = store.load(RUN);
    const last = stored?.length === 4 ? MessageView.over(stored).u32(0) : 0;
    const run = Math.max(last + 1, Number(machine.epochNs() / NS_IN_S));
    store.save(RUN, u32Bytes(run));
    return run;
  }

  private followed(isFollowed: boolean): void {
    this.known = undefined;
    if (isFollowed) this.pollTimer.start(0);
    else this.pollTimer.stop();
  }

  /** The parent does not push the list, so it is polled. */
  private pollList(records: readonly SatelliteRecord[] = []): void {
    this.pollTimer.start(POLL_MS);
    const after = records.at(-1)?.nodeId ?? 0;
    this.satellite.ask(Question.SATELLITES, u32Bytes(after), (error, data) => {
      // The last follower may have left meanwhile.
      if (error !== CsErrorCode.OK || !this.pollTimer.running) return;
      const { satellites, more } = ListReply.decode(data);
      const all = [...records, ...satellites];
      if (more) this.pollList(all);
      else this.reportChanges(all);
    });
  }

  private reportChanges(records: readonly SatelliteRecord[]): void {
    const before = this.known;
    this.known = new Map(records.map((record) => [record.nodeId, record]));
    if (before === undefined) return;
    for (const record of records) {
      const known = before.get(record.nodeId);
      if (known?.link !== record.link || known.run !== record.run || known.attached !== record.attached) {
        this.programs.tell(record, false);
      }
    }
    for (const [nodeId, record] of before) {
      if (!this.known.has(nodeId)) this.programs.tell({ ...record, attached: false }, true);
    }
  }
}
