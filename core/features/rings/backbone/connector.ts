import { RateLimit } from '../../../base/log-limits.js';
import type { BackboneEvent, Heard, RingLinks } from '../wide/links.js';
import { BackboneNode, type BackboneBindings } from './backbone-node.js';
import { Discovery, type DiscoveryBindings, type DiscoverySettings } from './discovery.js';
import { NO_FINDINGS, type Findings, type GatewayPeer } from './findings.js';
import { refusalText } from './refused-peers.js';
import { RotationEstimate, backboneParameters, type BackboneEnd } from './timeouts.js';

const REFUSALS_LOGGED = 8;

export interface ConnectorSettings extends DiscoverySettings {
  readonly minTokenMs: number;
  readonly hasRelay: boolean;
}

export interface ConnectorBindings extends BackboneBindings, Omit<DiscoveryBindings, 'found'> {
  /** Whether this node's ring reaches another through the backbone. */
  isConnected(): boolean;
}

/** Connects a node's wide service to other rings: it runs discovery and, while the node is a gateway, the backbone node. */
export class Connector implements RingLinks {
  readonly discovery: Discovery;
  backbone: BackboneNode | undefined;
  findings = NO_FINDINGS;
  private listeners: { heard(heard: Heard): void; backbone(event: BackboneEvent): void } | undefined;
  private reportedRings = 0;
  private readonly rotation = new RotationEstimate();
  private leaving: Promise<void> = Promise.resolve();
  private readonly refusalLines = new RateLimit(REFUSALS_LOGGED);

  constructor(
    private readonly end: BackboneEnd,
    private settings: ConnectorSettings,
    private readonly bindings: ConnectorBindings,
  ) {
    this.discovery = new Discovery(settings, { ...bindings, found: (findings) => this.found(findings) });
  }

  configure(settings: ConnectorSettings): void {
    this.settings = settings;
    this.discovery.configure(settings);
  }

  listen(heard: (heard: Heard) => void, backbone: (event: BackboneEvent) => void): void {
    this.listeners = { heard, backbone };
    this.reportedRings = 0;
  }

  startBackbone(): void {
    this.backbone ??= new BackboneNode(this.end, this.settingsWith(this.findings.gateways), this.bindings, (event) => {
      if (event.kind === 'regular')
        this.bindings.log.log('notice', `The backbone has the gateways ${event.members.join(' ')}`);
      this.listeners?.backbone(event);
    });
    this.announceRole();
  }

  stopBackbone(): void {
    this.leaving = this.backbone?.stop() ?? this.leaving;
    this.backbone = undefined;
    this.announceRole();
  }

  send(parts: readonly Uint8Array[], isSafe: boolean): void {
    this.backbone!.send(parts, isSafe);
  }

  /** Resolves when the node has left the backbone. */
  stop(): Promise<void> {
    this.stopBackbone();
    this.discovery.stop();
    return this.leaving;
  }

  private settingsWith(gateways: readonly GatewayPeer[]) {
    const { minTokenMs, hasRelay } = this.settings;
    const rotationMs = Math.max(this.rotation.announcedMs, this.findings.rotationMs);
    const parameters = backboneParameters(rotationMs, minTokenMs, gateways.length);
    return { gateways, parameters, hasRelay };
  }

  /** Leaves out the gateways that do not reach a member of this backbone ring. Each attempt to merge with them would pause all sites. */
  private get peers(): GatewayPeer[] {
    const { members } = this.backbone!.view;
    const { suspected } = this.discovery.brokenLines;
    const apart = suspected.filter((pair) => pair.some((nodeId) => members.includes(nodeId))).flat();
    return this.findings.gateways.filter(({ nodeId }) => members.includes(nodeId) || !apart.includes(nodeId));
  }

  private found(findings: Findings): void {
    if (findings !== this.findings) {
      const now = this.bindings.clock.now();
      this.logRefusals(findings, now);
      this.findings = findings;
      this.rotation.sample(this.backbone?.view.rotationMs ?? 0, findings, now);
    }
    this.announceRole();
    this.backbone?.configure(this.settingsWith(this.peers));
    this.report(findings);
  }

  private announceRole(): void {
    const isGateway = this.backbone !== undefined;
    const isConnected = this.bindings.isConnected();
    const paths = this.backbone?.samplePaths();
    this.discovery.setRole({
      isGateway,
      isConnected,
      rotationMs: isGateway ? this.rotation.announcedMs : 0,
      paths,
      token: paths && this.backbone?.tokenVisit(paths),
    });
  }

  private report({ rings }: Findings): void {
    if (rings.length === this.reportedRings) return;
    this.reportedRings = rings.length;
    this.listeners?.heard({ rings: rings.length, roundTripMs: Math.max(0, ...rings.map((ring) => ring.roundTripMs)) });
  }

  private logRefusals({ refused }: Findings, now: number): void {
    const known = new Set(this.findings.refused.map(({ address, cause }) => `${address} ${cause}`));
    for (const peer of refused.filter(({ address, cause }) => !known.has(`${address} ${cause}`))) {
      if (this.refusalLines.admits('', now)) this.bindings.log.log('warning', refusalText([peer]));
    }
  }
}
