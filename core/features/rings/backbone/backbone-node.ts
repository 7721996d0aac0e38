import type { Clock, Timer } from '../../../base/clock.js';
import type { Entropy } from '../../../base/entropy.js';
import type { Logger, Severity } from '../../../base/logger.js';
import type { Store } from '../../../base/store.js';
import type { Witness } from '../../../base/witness.js';
import type { KnetOptions } from '../../../totem/knet/options.js';
import type { KnetTransport } from '../../../totem/knet/transport.js';
import type { Peer } from '../../../totem/net/transport.js';
import { ChoraleNode } from '../../../daemon/node/node.js';
import type { BackboneView } from '../../../client/protocol/control.proto.js';
import { backbonePlugin, type BackboneEngine } from '../wide/backbone-engine.js';
import type { BackboneEvent } from '../wide/links.js';
import type { RingParameters } from '../../../totem/srp/parameters.js';
import type { Limit, Paths } from './announcement.proto.js';
import { PacedTransport } from './congestion/paced-transport.js';
import type { GatewayPeer } from './findings.js';
import type { TokenVisit } from './gateway-watch.js';
import { frameBytesOf, linkOptionsOf, type BackboneEnd } from './timeouts.js';

const LOWER: Partial<Record<Severity, Severity>> = { warning: 'info', notice: 'debug', info: 'debug' };
const RETRY_MS = 2000;
/** The backbone's ring id is stored beside that of the node's own ring. */
const STORE_PREFIX = 'backbone_';

/** The encrypted link of a gateway. The node closes it. */
export interface BackboneLink {
  readonly transport: KnetTransport;
  /** Detects at once that another gateway's process has ended. */
  readonly witness?: Witness & { setPeers(gateways: readonly Peer[]): void };
}

export interface BackboneBindings {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly store: Store;
  readonly log: Logger;
  /** `done` is called later, with the link or with the reason why it cannot be opened. */
  openLink(options: KnetOptions, log: Logger, done: (link: BackboneLink | string) => void): void;
}

interface BackboneSettings {
  readonly gateways: readonly GatewayPeer[];
  readonly parameters: RingParameters;
  readonly hasRelay: boolean;
}

/** A gateway's node on the backbone, from its election until it steps down. */
export class BackboneNode {
  /** Why the link cannot be opened. */
  problem: string | undefined;
  private running:
    | { readonly link: BackboneLink; readonly transport: PacedTransport; readonly node: ChoraleNode }
    | undefined;
  private engine: BackboneEngine | undefined;
  private readonly retrying: Timer;
  private isStopped = false;
  /** The last token visit at which the backbone is known to have been in order. */
  private orderingAt: number;

  constructor(
    private readonly end: BackboneEnd,
    private settings: BackboneSettings,
    private readonly bindings: BackboneBindings,
    private readonly listener: (event: BackboneEvent) => void,
  ) {
    this.retrying = bindings.clock.timer(() => this.open());
    this.orderingAt = bindings.clock.now();
    this.open();
  }

  get view(): BackboneView {
    const { node } = this.running ?? {};
    const { rotationMs = 0, retransmitted = 0, operationalTokenLost = 0 } = node?.ringCounters.ring ?? {};
    const members = [...(node?.members ?? [])];
    return {
      members,
      rotationMs,
      tokenTimeoutMs: this.settings.parameters.tokenMs,
      retransmitted: this.streams.reduce((sum, stream) => sum + stream.retransmitted, retransmitted),
      tokensLost: operationalTokenLost,
    };
  }

  /** Call it about once a second. */
  samplePaths(): Paths {
    const now = this.bindings.clock.now();
    const { node, link } = this.running ?? {};
    if (node === undefined) this.orderingAt = now;
    else if (node.state === 'operational' && node.status.trouble === undefined) {
      this.orderingAt = Math.max(this.orderingAt, node.ringCounters.ring.lastTokenAt);
    }
    const [limit] = this.limits(now).sort((a, b) => a.bitsPerSecond - b.bitsPerSecond);
    const stalledMs = Math.max(0, Math.round(now - this.orderingAt - this.settings.parameters.tokenRetransmitMs));
    const reached = [...(link?.transport.links.hosts ?? [])].flatMap(([nodeId, host]) =>
      host.isReachable ? nodeId : [],
    );
    const relayed = link?.transport.links.relayed.map(({ nodeId }) => nodeId) ?? [];
    return { reached, relayed, stalledMs, ...(limit && { limit }) };
  }

  /** As of the last `samplePaths`, whose result is the argument. */
  tokenVisit({ reached, relayed }: Paths): TokenVisit {
    const members = this.running?.node.members ?? [];
    return { nodeIds: members.filter((one) => reached.includes(one) && !relayed.includes(one)), at: this.orderingAt };
  }

  send(parts: readonly Uint8Array[], isSafe: boolean): void {
    this.engine!.send(parts, isSafe);
  }

  configure(settings: BackboneSettings): void {
    if (JSON.stringify(settings) === JSON.stringify(this.settings)) return;
    this.settings = settings;
    this.apply();
  }

  /** Leaves the backbone gracefully. No event follows. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.retrying.stop();
    await this.running?.node.leave();
  }

  private get streams() {
    return this.running?.transport.streams.all ?? [];
  }

  private limits(now: number): Limit[] {
    return this.streams.flatMap((stream) => {
      const ring = this.settings.gateways.find(({ nodeId, isPartner }) => nodeId === stream.nodeId && !isPartner)?.ring;
      return ring !== undefined && stream.isLimiting(now)
        ? [{ ring, bitsPerSecond: Math.round(8 * stream.bytesPerSecond) }]
        : [];
    });
  }

  private get linkOptions(): KnetOptions {
    return linkOptionsOf(this.end, this.settings.gateways, this.settings.parameters, this.settings.hasRelay);
  }

  private get peers(): Peer[] {
    return [{ nodeId: this.end.nodeId, address: this.end.address }, ...this.settings.gateways];
  }

  private open(): void {
    const { log } = this.bindings;
    this.bindings.openLink(this.linkOptions, backboneLog(log), (link) => {
      if (this.isStopped) return typeof link === 'string' ? undefined : link.transport.close();
      if (typeof link !== 'string') return this.run(link);
      if (link !== this.problem) log.log('error', `This gateway cannot join the backbone, and keeps trying: ${link}`);
      this.problem = link;
      this.retrying.start(RETRY_MS);
    });
  }

  private run(link: BackboneLink): void {
    const { clock, entropy, store, log } = this.bindings;
    const plugin = backbonePlugin(
      (event) => this.isStopped || this.listener(event),
      (engine) => (this.engine = engine),
    );
    const transport = new PacedTransport(this.end.nodeId, link.transport, clock);
    const node = new ChoraleNode({
      ...link,
      transport,
      clock,
      entropy,
      plugins: [{ plugin }],
      store: {
        load: (key) => store.load(STORE_PREFIX + key),
        save: (key, bytes) => store.save(STORE_PREFIX + key, bytes),
        kept: (key) => store.kept?.(STORE_PREFIX + key) ?? 'yes',
      },
      loggerOf: () => backboneLog(log),
      options: {
        nodeId: this.end.nodeId,
        peers: this.peers,
        parameters: this.settings.parameters,
        netmtu: frameBytesOf(this.end),
      },
    });
    link.transport.relay.attach({ members: () => node.members });
    this.problem = undefined;
    this.running = { link, transport, node };
    this.apply();
    node.start();
  }

  private apply(): void {
    if (this.running === undefined) return;
    const { link, transport, node } = this.running;
    transport.configure(this.settings.gateways, this.settings.parameters.tokenMs);
    link.transport.reconfigure(this.linkOptions, new Map());
    link.witness?.setPeers(this.settings.gateways);
    node.reconfigure(this.peers, this.settings.parameters);
  }
}

/** The backbone's routine lines would be mistaken for those of the node's own ring, so they are marked and less severe. */
function backboneLog(log: Logger): Logger {
  const lower = (severity: Severity): Severity => LOWER[severity] ?? severity;
  return {
    enabled: (severity) => log.enabled(lower(severity)),
    log: (severity, text) => log.log(lower(severity), `Backbone: ${text}`),
  };
}
