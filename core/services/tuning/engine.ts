import { SERVICE_IDS } from '../../base/service-table.js';
import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { MessageView } from '../../base/message-view.js';
import type { ServiceEngine, ServiceRing } from '../../host/service-engine.js';
import type { Configuration, MessageReceiver, RingId, RingTuning, TuningLimits } from '../../base/ring.js';
import { Refusals, ringHandlers } from '../handlers.js';
import { Outbox } from '../../host/outbox.js';
import { ANNOUNCEMENT_BYTES, Announcements, decodeAnnouncement, encodeAnnouncement } from './announcement.js';
import { AdaptiveWindow } from './window.js';

/** Far from Corosync's services (0 to 31) and from those that Chorale's plugins have: Corosync ignores its messages. */
export const TUNING_SERVICE_ID = SERVICE_IDS.tuning;
const ANNOUNCE = 0;
/** How often this node looks for losses; and while nobody sends anything. */
const LOOK_MS = 200;
const IDLE_MS = 1000;

/** The node whose ring it is. */
export interface TunedNode {
  /** Missing: this node says nothing, as Corosync does, and no ring that it is on is tuned. */
  readonly tuningLimits: TuningLimits | undefined;
  /** The byte order that it writes. */
  readonly littleEndian: boolean;
  /** Frames that it has asked for again, since its start. */
  readonly framesRequested: number;
  /** Its ring has nothing to do. */
  readonly isIdle: boolean;
  /** Uses these values on the ring, if that is still the one it is on. */
  tune(ringId: RingId, tuning: RingTuning): void;
}

export interface TuningDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly logger: Logger;
  node(): TunedNode;
  /** Told of each agreement. */
  tuned?(ringId: RingId, tuning: RingTuning): void;
}

/**
 * Has the members of a ring agree on more than Corosync's nodes can: larger windows, and messages behind the token. On each
 * new ring every member says, in the agreed order, what it can bear; when all have, the least of it is what all of them use
 * from that message on. A member that sees losses says a smaller number later, and all follow again. A ring with a member
 * that says nothing (Corosync, an older Chorale) stays at the configured values, as does every ring before it has agreed.
 */
export class TuningEngine implements ServiceEngine {
  readonly name = 'tuning';
  readonly id = TUNING_SERVICE_ID;
  readonly priority = 50;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  readonly announcements = new Announcements();
  private readonly refusals: Refusals;
  private readonly outbox: Outbox;
  private readonly timer: Timer;
  private window: AdaptiveWindow | undefined;
  private configuration: Configuration | undefined;
  private agreed: RingTuning | undefined;
  /** This node's last announcement is on its way. */
  private announcing = false;
  private requestedBefore = 0;

  constructor(private readonly dependencies: TuningDependencies) {
    const { ring, clock, logger } = dependencies;
    this.refusals = new Refusals(logger);
    this.outbox = new Outbox(ring, false);
    this.timer = clock.timer(() => this.look());
    this.messages = ringHandlers(this.refusals, [
      [ANNOUNCEMENT_BYTES, (message, sender) => this.announced(message, sender)],
    ]);
  }

  stop(): void {
    this.timer.stop();
    this.outbox.close();
  }

  /** With its transitional configuration a ring is over; a new one has agreed on nothing. */
  configurationChanged(configuration: Configuration): void {
    const limits = this.dependencies.node().tuningLimits;
    this.configuration = configuration.kind === 'regular' ? configuration : undefined;
    this.announcements.reset(this.configuration?.ringId);
    this.agreed = undefined;
    this.timer.stop();
    if (limits === undefined || this.configuration === undefined) return;
    this.window = new AdaptiveWindow(limits);
    this.announce(this.configuration, this.window);
    this.timer.start(LOOK_MS);
  }

  dump(): unknown {
    return {
      agreed: this.agreed ?? null,
      said: Object.fromEntries(this.announcements.byMember),
      refused: this.refusals.count,
    };
  }

  private announce({ ringId }: Configuration, { tuning }: AdaptiveWindow): void {
    this.announcing = true;
    const { littleEndian } = this.dependencies.node();
    this.outbox.send(ANNOUNCE, encodeAnnouncement({ ringId, tuning }, littleEndian));
  }

  private announced(message: MessageView, sender: number): void {
    const { configuration } = this;
    const announcement = decodeAnnouncement(message);
    if (typeof announcement === 'string') {
      this.refusals.note(`the announcement of node ${sender} ${announcement}`);
      return;
    }
    if (configuration === undefined || !this.announcements.add(sender, announcement)) return;
    if (sender === this.dependencies.ring.nodeId) this.announcing = false;
    if (this.announcements.byMember.size === configuration.members.length) this.agree(configuration);
  }

  /** All members have said what they can: the same message tells each of them, and all use the same from here. */
  private agree({ ringId }: Configuration): void {
    const { dependencies } = this;
    const all = [...this.announcements.byMember.values()];
    const tuning = {
      windowSize: Math.min(...all.map(({ windowSize }) => windowSize)),
      maxMessages: Math.min(...all.map(({ maxMessages }) => maxMessages)),
    };
    const first = this.agreed === undefined;
    this.agreed = tuning;
    const node = dependencies.node();
    node.tune(ringId, tuning);
    dependencies.tuned?.(ringId, tuning);
    dependencies.logger.log(
      first ? 'info' : 'debug',
      `all members of the ring agree on a window of ${tuning.windowSize} frames, ${tuning.maxMessages} of a member at a visit`,
    );
    if (first) this.requestedBefore = node.framesRequested;
  }

  /** Whether this node has something new to say; if one announcement is still on its way, another can wait. */
  private look(): void {
    const { clock, node } = this.dependencies;
    const { configuration, window } = this;
    if (configuration === undefined || window === undefined) return;
    const { framesRequested, isIdle } = node();
    if (isIdle) this.timer.start(IDLE_MS, IDLE_MS / 3);
    else this.timer.start(LOOK_MS);
    if (this.announcing) return;
    const lost = framesRequested > this.requestedBefore;
    this.requestedBefore = framesRequested;
    const isWindowNew = this.agreed !== undefined && window.observe(clock.now(), lost);
    if (isWindowNew) this.announce(configuration, window);
  }
}
