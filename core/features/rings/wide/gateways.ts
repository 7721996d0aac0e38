import { concat } from '../../../base/bytes.js';
import type { Timer } from '../../../base/clock.js';
import type { Logger } from '../../../base/logger.js';
import { sameRing, type RingId } from '../../../base/ring.js';
import type { Roles } from './election.js';
import { Gateway, type GatewayRing } from './gateway.js';
import type { BackboneEvent, RingLinks } from './links.js';
import type { NodeRun, Report } from './messages.proto.js';

/** The outcome of an election on one ring. */
export interface Elected {
  readonly ringId: RingId;
  readonly members: readonly NodeRun[];
  readonly roles: Roles;
  /** This node's report that the election has used. */
  readonly own: Report;
}

/** Starts and stops this node's gateways: the one on the backbone, and the one that stands in while the ring has none. */
export class Gateways {
  real: Gateway | undefined;
  private standIn: Gateway | undefined;
  /** The stand-in is the only member of its backbone, which is this queue. */
  private looped: BackboneEvent[] = [];
  private readonly loopTimer: Timer;

  constructor(
    private readonly ring: GatewayRing,
    private readonly links: RingLinks,
    private readonly log: Logger,
  ) {
    this.loopTimer = ring.clock.timer(() => {
      const { looped } = this;
      this.looped = [];
      for (const event of looped) this.standIn?.backboneEvent(event);
    });
  }

  /** The one that serves the ring, if any does. */
  get serving(): Gateway | undefined {
    return this.standIn ?? this.real;
  }

  /** The own ring is changing. The claims stay, or the other rings would see its members leave. */
  suspend(): void {
    for (const gateway of [this.real, this.standIn])
      gateway?.assign({ claimed: gateway.claimed, isActive: false, forwards: false });
  }

  follow({ ringId, members, roles, own }: Elected): void {
    const { nodeId, backlog } = this.ring;
    if (roles.forwarder !== 0) backlog.setForwarder(roles.forwarder === nodeId);
    if (roles.elected.includes(nodeId)) this.start();
    else if (roles.isComplete) this.stop();

    if (!roles.isAlone || roles.active !== nodeId) this.stopStandIn();
    else {
      if (this.standIn === undefined) this.startStandIn(ringId);
      const { isStable } = this.standIn!.sequencer;
      this.standIn!.assign({ claimed: members, isActive: isStable, forwards: isStable });
    }

    const { real } = this;
    if (real === undefined) return;
    const { backbone } = real.sequencer;
    const isCurrent = backbone !== undefined && own.backbone !== undefined && sameRing(own.backbone, backbone.ringId);
    const isFollowed =
      isCurrent && roles.followed !== undefined ? roles.followed.includes(nodeId) : real.claimed.length > 0;
    real.assign({
      claimed: isFollowed ? members : [],
      isActive: isCurrent && roles.active === nodeId,
      forwards: isCurrent && roles.forwarder === nodeId,
    });
  }

  stop(): void {
    if (this.real === undefined) return;
    this.log.log('notice', `This node is no longer a gateway of ring ${this.ring.name}`);
    this.real.stop();
    this.real = undefined;
    this.links.stopBackbone();
  }

  private start(): void {
    if (this.real !== undefined) return;
    this.log.log('notice', `This node is now a gateway of ring ${this.ring.name}`);
    this.real = new Gateway(this.ring, (piece, isSafe) => this.links.send(piece, isSafe));
    this.links.startBackbone();
  }

  private startStandIn({ seq }: RingId): void {
    const { nodeId } = this.ring;
    this.standIn = new Gateway(this.ring, (piece) =>
      this.loop({ kind: 'message', sender: nodeId, bytes: concat(piece) }),
    );
    this.loop({ kind: 'regular', ringId: { representative: nodeId, seq }, members: [nodeId] });
  }

  private stopStandIn(): void {
    this.standIn?.stop();
    this.standIn = undefined;
    this.looped = [];
  }

  private loop(event: BackboneEvent): void {
    if (this.looped.push(event) === 1) this.loopTimer.start(0);
  }
}
