import type { Power, Timer, Watchdog } from 'chorale/sdk/engine';
import type { Dependencies } from '../node/dependencies.js';
import type { WatchdogPeers } from './watchdog-peers.js';
import type { WatchdogQuorum } from './watchdog-quorum.js';

/*
 * A node feeds its watchdog only within a grace time after it was last certain to be a member of a quorate domain. That moment lies
 * before any quorate ring without it, so the others can count from the start of their quorum. README.md has the argument.
 */

const MAX_FEED_INTERVAL_MS = 1000;

export interface WatchdogDependencies extends Dependencies {
  readonly power: Power;
  readonly rule: WatchdogQuorum;
  readonly peers: WatchdogPeers;
  /** This node is a member of a quorate, synchronized domain. */
  isQuorateMember(): boolean;
}

interface Plan {
  readonly device: string;
  readonly seconds: number;
  readonly graceMs: number;
  /** See `VotingDevice`. */
  readonly staleMs: number;
}

export interface WatchdogStatus {
  /** `off`: none is configured, or the node has left the domain. `expiring`: it is no longer fed. */
  readonly state: 'off' | 'waiting' | 'armed' | 'expiring' | 'failed' | 'unsafe';
  /** For `failed` and `unsafe`. */
  readonly error: string;
}

/**
 * The kernel feeds a watchdog once more when its process dies, which a hung daemon may do just before the timeout. The others' vote from
 * a quorum device may be stale for the last part of their wait.
 */
const resetMsOf = ({ graceMs, seconds, staleMs }: Plan): number => graceMs + 2 * 1000 * seconds + staleMs;

/** Watchdog self-fencing: this node's device. */
export class SelfFencing {
  private armed:
    | { readonly plan: Plan; readonly device: Pick<Watchdog, 'keepAlive' | 'close'>; feedMs?: number }
    | undefined;
  private error = '';
  private confirmedAt = -Infinity;
  private isExpiring = false;
  private readonly feeding: Timer;
  private readonly pause: Timer;

  constructor(private readonly dependencies: WatchdogDependencies) {
    this.feeding = dependencies.clock.timer(() => this.feed());
    this.pause = dependencies.clock.timer(dependencies.changed);
  }

  /** The time within which this configuration resets an absent node that the domain does not know; 0 if it may not. */
  get configuredMs(): number {
    const { peers, configuration } = this.dependencies;
    const { plannedMs } = this;
    return plannedMs > 0 && peers.areKnown(configuration().nodes.map(({ nodeId }) => nodeId)) ? plannedMs : 0;
  }

  /** The time within which this node is reset if it is cut off, hangs or dies; 0 without a watchdog. */
  get plannedMs(): number {
    const { plan } = this;
    return plan === undefined ? 0 : resetMsOf(plan);
  }

  /** The time that the other nodes may rely on. It is 0 for a moment when the settings change. */
  get promisedMs(): number {
    return this.isOutdated || this.error !== '' ? 0 : this.plannedMs;
  }

  /** A node that has never been seen is assumed to have the configured watchdog, so none may work without it. */
  get allowsWork(): boolean {
    return (this.armed?.feedMs !== undefined && !this.isExpiring) || this.plan === undefined;
  }

  get status(): WatchdogStatus {
    const { configuration, rule } = this.dependencies;
    if (this.armed?.feedMs !== undefined) return { state: this.isExpiring ? 'expiring' : 'armed', error: '' };
    if (configuration().watchdogSeconds === 0) return { state: 'off', error: '' };
    if (rule.obstacle !== '') return { state: 'unsafe', error: rule.obstacle };
    return { state: this.error === '' ? 'waiting' : 'failed', error: this.error };
  }

  /** `knownMs`: the time that the domain has recorded for this node. */
  update(knownMs: number): void {
    const { plan, dependencies } = this;
    dependencies.peers.update();
    if (!dependencies.isQuorateMember()) return;
    if (plan !== undefined) this.confirm();
    // The reset may be due before the next regular feeding.
    if (this.isExpiring && this.isWithinGrace(this.armed!.plan)) this.feeding.start(0);
    // The restart of a quorum device can remove an obstacle, and has no notice.
    if (this.status.state === 'unsafe') this.pause.start(MAX_FEED_INTERVAL_MS);
    if (this.isOutdated && knownMs === 0) this.disarm();
    if (plan === undefined) this.error = '';
    if (plan === undefined || this.armed !== undefined || this.pause.running) return;
    if (knownMs !== 0 && knownMs !== resetMsOf(plan)) return;
    // Opening the device feeds it, and the previous daemon may have left it running.
    if (this.isWithinGrace(plan)) this.arm(plan);
    else this.pause.start(MAX_FEED_INTERVAL_MS / 10);
  }

  /** Call it only when the other nodes do not count on the reset. */
  disarm(): void {
    if (this.armed === undefined) return;
    this.armed.device.close();
    this.dependencies.log.log('notice', `watchdog ${this.armed.plan.device} is disarmed`);
    this.armed = undefined;
    this.isExpiring = false;
    this.feeding.stop();
  }

  /** The engine ends. */
  abandon(): void {
    if (this.armed === undefined) return;
    const text = 'stays armed, because this node could not leave the fence domain: the machine will be reset';
    this.dependencies.log.log('alert', `watchdog ${this.armed.plan.device} ${text}`);
  }

  private get plan(): Plan | undefined {
    const { configuration, rule, contact } = this.dependencies;
    // A rival would not learn of new settings.
    if (this.armed !== undefined && rule.mayHaveRival) return this.armed.plan;
    const { watchdogDevice: device, watchdogSeconds: seconds } = configuration();
    if (seconds === 0 || rule.obstacle !== '') return undefined;
    const { delayMs, staleMs } = rule.deviceTimes;
    // The survivors have no token while they replace a silent node, and a second one may fail meanwhile.
    return { device, seconds, staleMs, graceMs: Math.ceil(2 * contact.timeoutMs + delayMs + staleMs) };
  }

  private get isOutdated(): boolean {
    return this.armed !== undefined && JSON.stringify(this.armed.plan) !== JSON.stringify(this.plan);
  }

  private arm(plan: Plan): void {
    const { power, log, configuration, changed } = this.dependencies;
    const device = power.arm!(plan.device, plan.seconds, (outcome) => {
      if (this.armed?.device !== device) return;
      if (outcome.error === undefined) {
        log.log('notice', `watchdog ${plan.device} is armed with a timeout of ${outcome.seconds} s`);
        this.armed.feedMs = Math.min(MAX_FEED_INTERVAL_MS, (1000 * outcome.seconds) / 5);
        this.feed();
      } else {
        if (outcome.error !== this.error)
          log.log('error', `watchdog ${plan.device} cannot be armed, so this node takes no work: ${outcome.error}`);
        this.armed = undefined;
        this.pause.start(configuration().retryMs);
      }
      this.error = outcome.error ?? '';
      changed();
    });
    this.armed = { plan, device };
  }

  private feed(): void {
    const { log, changed } = this.dependencies;
    const { plan, device, feedMs } = this.armed!;
    this.confirm();
    const mayFeed = this.isWithinGrace(plan);
    if (mayFeed) device.keepAlive();
    this.feeding.start(feedMs!);
    if (mayFeed === this.isExpiring) {
      this.isExpiring = !mayFeed;
      if (mayFeed) log.log('notice', 'this node is a member of a quorate cluster again, and feeds its watchdog');
      else
        log.log('alert', `this node has no quorum or is being fenced: its watchdog resets it within ${plan.seconds} s`);
    } else if (!this.isOutdated) return;
    changed();
  }

  private confirm(): void {
    const { isQuorateMember, contact, rule } = this.dependencies;
    if (!isQuorateMember() || !rule.isReliable) return;
    const ageMs = rule.basis === 'device' ? rule.deviceTimes.staleMs : 0;
    this.confirmedAt = Math.max(this.confirmedAt, contact.confirmedAt() - ageMs);
  }

  private isWithinGrace({ graceMs }: Plan): boolean {
    return this.dependencies.clock.now() < this.confirmedAt + graceMs;
  }
}
