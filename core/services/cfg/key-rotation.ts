import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { withNames } from '../../base/node-list.js';
import { KeyPhase, type KeyReport } from './protocol.js';
import type { KeyId, KeyStore } from './key-store.js';

const TICK_MS = 250;
/** A member that has not reported within this time is assumed to have switched keys. */
const FOLLOW_MS = 500;
/** A key that no packet has used for this long is not in use by a member that sends no reports. */
const QUIET_MS = 3000;
/** After this time the log names the members that hold up the rotation. */
const WARN_MS = 5000;

export interface KeyRotationDependencies {
  readonly nodeId: number;
  readonly keys: KeyStore;
  readonly clock: Clock;
  readonly log: Logger;
  /** Multicasts to all members, including this node. */
  readonly announce: (phase: KeyPhase, report: KeyReport) => void;
  /** This node has retired its last other key, so no member sends with one. */
  readonly completed?: (key: KeyId) => void;
}

/**
 * The state machine of key rotation. Each member reports the key it wants and the key it sends with. Two rules apply to the reports,
 * in the ring's total order, so that no member ever sends what another cannot decrypt:
 *
 * - a node switches to the key it wants when all members want that key;
 * - a node retires a key when no member wants it or sends with it.
 *
 * Loading another key at any time is therefore safe, which is how a rotation is withdrawn or corrected. Nodes report only while a
 * rotation is under way, and again in each new ring.
 *
 * Legacy members, which run Corosync, announce only that they have loaded some key, and switch without
 * waiting. For them the packets on the wire stand in for reports.
 */
export class KeyRotation {
  private readonly keys: KeyStore;
  private readonly timer: Timer;
  private members: readonly number[] = [];
  /** By member, in the current ring. */
  private readonly reports = new Map<number, KeyReport>();
  /** The nodes that are known to send reports. All others count as legacy members. */
  private readonly reporters = new Set<number>();
  /** Legacy members that have loaded a key, and which one: the next that this node waits with. Undefined until there is one. */
  private readonly legacyLoaded = new Map<number, KeyId | undefined>();
  /** When a key was last known to be in use. */
  private readonly lastUsed = new Map<KeyId, number>();
  private wanted: KeyId;
  private seenWanted = false;
  private hasSwitched = false;
  private hasReported = false;
  /** Own reports that have not been delivered. Decisions wait for them, or the others would decide on other facts. */
  private inFlight = 0;
  private isReloading = false;
  /** When the wanted key or the ring last changed. */
  private since: number;
  private hasWarned = false;

  constructor(private readonly dependencies: KeyRotationDependencies) {
    const { keys, clock, nodeId } = dependencies;
    this.keys = keys;
    this.wanted = keys.wanted;
    this.since = clock.now();
    this.reporters.add(nodeId);
    this.timer = clock.timer(() => this.advance());
  }

  /** The members that have held up the rotation for seconds. */
  get stalledBy(): number[] {
    return this.hasWarned ? this.waitingFor : [];
  }

  /** The members that are not known to have the key that this node wants to switch to. */
  private get waitingFor(): number[] {
    const { wanted, sending } = this.keys;
    if (wanted === sending) return [];
    return this.members.filter((member) => {
      if (member === this.dependencies.nodeId) return false;
      return (this.reports.get(member)?.wanted ?? this.legacyLoaded.get(member)) !== wanted;
    });
  }

  /** Later announcements of legacy members refer to the key that this node is about to read. */
  reloadStarted(): void {
    this.isReloading = true;
  }

  /** The reload has loaded its key into the store, or has failed. */
  reloadRead(): void {
    this.isReloading = false;
    this.advance();
  }

  /** Packets have arrived that were encrypted with these keys. */
  seen(keys: readonly KeyId[]): void {
    this.noteWanted();
    for (const key of keys) this.lastUsed.set(key, this.dependencies.clock.now());
    this.seenWanted ||= keys.includes(this.wanted);
    this.advance();
  }

  /** A member's announcement was delivered. Legacy members send no `report`. */
  delivered(member: number, phase: number, report: KeyReport | undefined): void {
    if (report === undefined) {
      this.legacyDelivered(member, phase);
    } else {
      const isOwn = member === this.dependencies.nodeId;
      if (isOwn) this.inFlight = Math.max(0, this.inFlight - 1);
      this.reporters.add(member);
      this.legacyLoaded.delete(member);
      this.reports.set(member, report);
      if (!isOwn && !this.hasReported) this.report();
    }
    this.advance();
  }

  membersChanged(members: readonly number[]): void {
    this.members = members;
    this.reports.clear();
    for (const member of this.legacyLoaded.keys()) if (!members.includes(member)) this.legacyLoaded.delete(member);
    this.hasReported = false;
    this.restartWait();
    if (this.isRotating) this.report();
    this.advance();
  }

  close(): void {
    this.timer.stop();
  }

  private get isRotating(): boolean {
    return this.keys.accepted.length > 1;
  }

  private legacyDelivered(member: number, phase: number): void {
    this.reporters.delete(member);
    this.reports.delete(member);
    if (phase === KeyPhase.LOADED) this.legacyLoaded.set(member, undefined);
    // Its messages decrypt, so this node already has its new key. The announcement must not count for the next rotation.
    else if (!this.isReloading && this.legacyLoaded.get(member) === undefined) this.legacyLoaded.delete(member);
  }

  private advance(): void {
    this.noteWanted();
    const { keys, wanted } = this;
    if (wanted !== keys.sending && !this.isReloading) {
      for (const [member, key] of this.legacyLoaded) if (key === undefined) this.legacyLoaded.set(member, wanted);
    }
    if (wanted !== keys.sending && (this.allWant() || this.mustFollow())) this.switchKey();
    this.retireUnused();
    this.warnIfStuck();
    if (!this.isRotating) this.timer.stop();
    else if (!this.timer.running) this.timer.start(TICK_MS);
  }

  private noteWanted(): void {
    if (this.keys.wanted === this.wanted) return;
    this.lastUsed.set(this.wanted, this.dependencies.clock.now());
    this.wanted = this.keys.wanted;
    this.seenWanted = this.hasSwitched = false;
    this.restartWait();
    this.report();
  }

  private restartWait(): void {
    this.since = this.dependencies.clock.now();
    this.hasWarned = false;
  }

  private get hasLegacyMembers(): boolean {
    return this.members.some((member) => !this.reporters.has(member));
  }

  private allWant(): boolean {
    if (this.members.length === 0 || this.waitingFor.length > 0) return false;
    // Corosync may have dropped the old key already, and then this node's report never comes back.
    return this.inFlight === 0 || this.hasLegacyMembers;
  }

  /**
   * The wanted key is on the wire, and a legacy member may be its source. Where all members report, the source is a node outside the
   * ring, and following it would cut off the members that lack the key.
   */
  private mustFollow(): boolean {
    if (!this.seenWanted || !this.hasLegacyMembers) return false;
    const isAnnounced = [...this.legacyLoaded.values()].includes(this.wanted);
    return isAnnounced || this.dependencies.clock.now() - this.since >= FOLLOW_MS;
  }

  private switchKey(): void {
    const { keys, wanted } = this;
    this.lastUsed.set(keys.sending, this.dependencies.clock.now());
    keys.sendWith(wanted);
    this.hasSwitched = true;
    this.legacyLoaded.clear();
    this.report();
  }

  private retireUnused(): void {
    const { keys, members } = this;
    if (!this.isRotating || this.inFlight > 0 || members.length === 0) return;
    if (members.some((member) => this.reporters.has(member) && !this.reports.has(member))) return;
    const needed = [keys, ...this.reports.values()].flatMap(({ wanted, sending }) => [wanted, sending]);
    const quietSince = this.dependencies.clock.now() - QUIET_MS;
    for (const key of keys.accepted.filter((one) => !needed.includes(one))) {
      if (this.hasLegacyMembers && (this.lastUsed.get(key) ?? this.since) > quietSince) continue;
      keys.retire(key);
      this.lastUsed.delete(key);
    }
    if (!this.isRotating) this.dependencies.completed?.(keys.sending);
  }

  private warnIfStuck(): void {
    const { clock, log } = this.dependencies;
    if (this.hasWarned || !this.isRotating || clock.now() - this.since < WARN_MS) return;
    this.hasWarned = true;
    const { waitingFor } = this;
    if (waitingFor.length === 0) return;
    log.log(
      'warning',
      `Key rotation waits for node ${withNames(waitingFor, log)} to load key ${this.wanted}: ` +
        'copy the key and the configuration there and reload, or restore the previous key here and reload',
    );
  }

  private report(): void {
    const { wanted, sending } = this.keys;
    const isUsed = this.hasSwitched && this.isRotating;
    const phase = wanted !== sending ? KeyPhase.LOADED : isUsed ? KeyPhase.USED : KeyPhase.NONE;
    this.hasReported = true;
    this.inFlight++;
    this.dependencies.announce(phase, { wanted, sending });
  }
}
