import { lookupService } from 'node:dns/promises';
import { once } from 'node:events';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../base/errors.js';
import { formatRingId } from '../../base/ring.js';
import { openCfg } from '../../services/cfg/client/index.js';
import { openCmap, type CmapChange, type CmapClient, type CmapTracker } from '../../services/cmap/client/index.js';
import type { ConnectOptions } from '../../client/connect.js';
import { ControlClient } from '../../client/control-client.js';
import { openQuorum, type QuorumNodes } from '../../services/quorum/client/index.js';
import { ClusterPin } from '../../client/session/cluster-pin.js';
import { checkCluster } from './cluster-check.js';
import type { Threshold } from './condition-events.js';
import type { ClusterEvent, Warn } from './events.js';
import { ServiceEvents } from './service-events.js';

/** The first and the longest delay before reconnecting to the daemon. */
const FIRST_WAIT_MS = 250;
const MAX_WAIT_MS = 2000;
/** The timeout for a reverse lookup, and for the daemon's report of a cause. */
const DETAIL_MS = 1000;

export interface WatchOptions {
  readonly daemon: ConnectOptions;
  /** Whether host names are resolved by reverse lookup. */
  readonly names: boolean;
  /** Whether client connections are reported too. */
  readonly connections: boolean;
  readonly warnings?: Threshold | undefined;
  readonly notify: (event: ClusterEvent) => void;
  /** Called when the connection to the daemon is established. */
  readonly connected: (cluster: string) => void;
  readonly complain: Warn;
  readonly signal: AbortSignal;
}

const LINK = /^stats\.knet\.node(\d+)\.link(\d+)\.connected$/;
const PROGRAM = /^stats\.ipcs\.service\d+\.(\d+)\.([^.]+)\.procname$/;

/** The fields specific to a kind of event, without the common ones. */
type Own<E> = E extends ClusterEvent ? Omit<E, 'timeMs' | 'localId' | 'localName' | 'ring' | 'members'> : never;

/**
 * Watches the daemon of this host, Chorale or Corosync, and reports its events. It reconnects after a daemon restart; a node whose
 * daemon has exited counts as not quorate.
 */
export class ClusterWatch {
  private localId = 0;
  private readonly localName = hostname();
  private readonly pin = new ClusterPin(true);
  private quorate = false;
  private ring: Pick<QuorumNodes, 'ringId' | 'members'> | undefined;
  /** The event being reported; the next one waits for it. */
  private reporting: Promise<void> = Promise.resolve();
  private readonly serviceEvents: ServiceEvents;

  constructor(private readonly options: WatchOptions) {
    this.serviceEvents = new ServiceEvents(
      (event) => this.notify({ ...event, kind: 'service', nodeId: event.nodeId || this.localId }),
      Date.now(),
      options.warnings,
    );
  }

  /** Resolves when `signal` is aborted. */
  async run(): Promise<void> {
    const { signal, complain } = this.options;
    for (let waitMs = FIRST_WAIT_MS; !signal.aborted;) {
      try {
        await this.follow();
        waitMs = FIRST_WAIT_MS;
        if (signal.aborted) break;
        complain('the daemon has ended; waiting for it');
      } catch (error) {
        if (signal.aborted) break;
        complain(`cannot watch the daemon: ${messageOf(error)}`);
      }
      this.decided(false, 'its daemon has ended');
      await sleep(waitMs, undefined, { signal }).catch(() => undefined);
      waitMs = Math.min(MAX_WAIT_MS, waitMs * 2);
    }
    await this.reporting;
  }

  /** Resolves when the daemon has ended, or `signal` is aborted. */
  private async follow(): Promise<void> {
    const { daemon, signal } = this.options;
    const clients: { close(): void; readonly ended: Promise<unknown> }[] = [];
    const opened = async <C extends (typeof clients)[number]>(client: Promise<C>): Promise<C> => {
      clients.push(await client);
      return client;
    };
    const polling = new AbortController();
    try {
      const cfg = await opened(openCfg(daemon));
      await checkCluster(daemon, this.pin);
      this.localId = await cfg.localNode();
      const map = await opened(openCmap(daemon));
      const stats = await opened(openCmap({ ...daemon, map: 'stats' }));
      const quorum = await opened(openQuorum(daemon));
      this.options.connected((await map.get('totem.cluster_name', 'string')) ?? '');
      quorum.listen((event) => {
        this.ring = event;
        if (event.kind === 'quorum') this.decided(event.quorate);
        else if (event.joined.length + event.left.length > 0) this.nodesChanged(map, event);
      });
      await this.followStatistics(stats);
      await quorum.trackStart({ signal });
      void this.serviceEvents.poll(daemon, () => this.quorate, polling.signal);
      const aborted = once(signal, 'abort', { signal: polling.signal }).catch(() => undefined);
      if (!signal.aborted) await Promise.race([aborted, ...clients.map(({ ended }) => ended)]);
    } finally {
      polling.abort();
      for (const client of clients) client.close();
    }
  }

  private async followStatistics(stats: CmapClient): Promise<void> {
    const changes = ['add', 'delete'] as const;
    if (this.options.connections) {
      await stats.onChange('stats.ipcs.', (change) => this.programChanged(change), { prefix: true, changes });
    }
    // Corosync reports a changed value only to trackers of that exact key.
    const links = new Map<string, Promise<CmapTracker>>();
    const follow = (key: string): void => {
      if (!LINK.test(key) || links.has(key)) return;
      const tracker = stats.onChange(key, (change) => this.linkChanged(change), { changes: ['modify'] });
      tracker.catch(() => links.delete(key));
      links.set(key, tracker);
    };
    const comeOrGone = ({ kind, key }: CmapChange): void => {
      if (kind === 'add') return follow(key);
      const tracker = links.get(key);
      links.delete(key);
      tracker?.then(({ stop }) => stop()).catch(() => undefined);
    };
    await stats.onChange('stats.knet.', comeOrGone, { prefix: true, changes });
    for await (const { key } of stats.keys('stats.knet.')) follow(key);
  }

  private decided(quorate: boolean, cause?: string): void {
    if (quorate === this.quorate) return;
    this.quorate = quorate;
    this.notify({ kind: 'quorum', state: quorate ? 'quorate' : 'not quorate', ...(cause !== undefined && { cause }) });
  }

  private linkChanged({ key, newValue }: CmapChange): void {
    const [, nodeId, link] = LINK.exec(key)!;
    const state = newValue?.value === 1 ? 'operational' : 'disconnected';
    this.notify({ kind: 'link', state, nodeId: Number(nodeId), link: Number(link) });
  }

  private programChanged({ kind, key, newValue, oldValue }: CmapChange): void {
    const [, pid, connection] = PROGRAM.exec(key) ?? [];
    // The notifier's own connections are not reported.
    if (pid === undefined || Number(pid) === process.pid) return;
    const name = String((newValue ?? oldValue)?.value ?? '');
    const state = kind === 'add' ? 'connected' : 'disconnected';
    this.notify({ kind: 'connection', state, program: `${connection!}.${pid}.${name}` });
  }

  private nodesChanged(map: CmapClient, { joined, left, ringId }: QuorumNodes): void {
    const causes = left.length > 0 ? detail(this.causesOf(formatRingId(ringId))) : undefined;
    const eventsOf = (nodeIds: readonly number[], state: 'left' | 'joined') =>
      nodeIds
        // This node's own join is not reported.
        .filter((nodeId) => nodeId !== this.localId)
        .map(async (nodeId) => {
          const address = await this.addressOf(map, nodeId);
          const [name, cause] = await Promise.all([this.nameOf(address), causes?.then((all) => all?.get(nodeId))]);
          return { kind: 'node' as const, state, nodeId, address, name, ...(cause !== undefined && { cause }) };
        });
    this.notify(Promise.all([...eventsOf(left, 'left'), ...eventsOf(joined, 'joined')]));
  }

  /** The address of the last link, as in corosync-notifyd. */
  private async addressOf(map: CmapClient, nodeId: number): Promise<string> {
    const links = await map.get(`runtime.members.${nodeId}.ip`, 'string').catch(() => undefined);
    return /\(([^()]*)\)[^()]*$/.exec(links ?? '')?.[1] ?? '';
  }

  private async nameOf(address: string): Promise<string> {
    if (!this.options.names || address === '') return address;
    return (await detail(lookupService(address, 0)))?.hostname ?? address;
  }

  /** The reasons why nodes left before this ring. Only Chorale's daemon reports them. */
  private async causesOf(ring: string): Promise<ReadonlyMap<number, string>> {
    const control = await ControlClient.connect(this.options.daemon);
    try {
      const { status, lastChange } = await control.overview();
      const departures = status.ringId === ring ? (lastChange?.departures ?? []) : [];
      return new Map(departures.map(({ nodeId, why }) => [nodeId, why]));
    } finally {
      control.close();
    }
  }

  /** Reports events in the order in which they happened, however long their lookups take. */
  private notify(events: Own<ClusterEvent> | Promise<readonly Own<ClusterEvent>[]>): void {
    const { localId, localName, ring } = this;
    const common = {
      timeMs: Date.now(),
      localId,
      localName,
      ...(ring && { ring: formatRingId(ring.ringId), members: ring.members }),
    };
    this.reporting = this.reporting.then(async () => {
      const all = events instanceof Promise ? await events.catch(() => []) : [events];
      for (const event of all) this.options.notify({ ...common, ...event });
    });
  }
}

/** The result of a lookup that an event can do without; undefined if it fails or takes too long. */
function detail<T>(lookup: Promise<T>): Promise<T | undefined> {
  return Promise.race([lookup.catch(() => undefined), sleep(DETAIL_MS, undefined, { ref: false })]);
}
