import type { Clock } from '../../base/clock.js';
import type { Fencing } from '../../base/fencing.js';

/** The poll opens the gate when it may, and notices a loss of quorum for a plugin that gives no `followQuorum`. */
const QUORUM_POLL_MS = 100;

export interface QuorumGateOptions {
  readonly clock: Clock;
  readonly quorum: { readonly quorate: boolean };
  /** `context.cluster.followQuorum`. Quorum can be lost without a membership change, when votes or the quorum device change. */
  followQuorum?(listener: () => void): void;
  /** The fence service, if it is loaded. The gate opens only when that allows work, and closes when this node is fenced. */
  fencing?(): Fencing | undefined;
  /** Whether no absent node can still run programs, as `Authority.mayTakeOver` tells. The gate opens only then. */
  isExclusive?(): boolean;
  /** Whether the other nodes wait before they take over from a node that has left without an announcement. */
  delaysTakeover?(): boolean;
  /** Whether the replicated state lists this node as one that may run programs. */
  isServing(): boolean;
  /** Whether the service has completed a synchronization. Before that, the other nodes do not know this one. */
  isMember(): boolean;
  /** Kills all programs of this node, and calls `gone` when the last process has exited. */
  killAll(gone: () => void): void;
  /** @internal `killAll` has spared work that fencing protects, so the node must not announce that it runs nothing. */
  retainsWork?(): boolean;
  /** Stops the programs gracefully for `retire`, as `ProgramSupervisor.stopAll` does. `killAll` follows it, or a loss of quorum. */
  stopAll?(done: () => void): void;
  /** Multicasts that this node runs nothing, and whether it may start programs. Pass both values to `announced` on delivery. */
  announce(serving: boolean, generation: number): void;
}

/**
 * Lets a node run programs only while it is quorate and all nodes know that it serves. When either ends, the gate kills the programs,
 * and reports that to the other nodes only after they are gone. It opens again when its next announcement has been delivered.
 */
export class QuorumGate {
  private isClosed = true;
  private isKilling = false;
  /** An announcement has been sent and not yet delivered. */
  private isAnnouncing = false;
  private isRetired = false;
  /** Identifies the next opening, so that a duplicate announcement cannot open the gate again. */
  private generation = 1;
  private whenGone: (() => void) | undefined;

  constructor(private readonly options: QuorumGateOptions) {
    const poll = options.clock.timer(() => {
      this.check();
      poll.start(QUORUM_POLL_MS);
    });
    poll.start(QUORUM_POLL_MS);
    options.followQuorum?.(() => {
      if (!this.isClosed && !options.quorum.quorate) this.close();
    });
  }

  /** Whether this node may start programs now. */
  get isOpen(): boolean {
    return !this.isRetired && this.mayRun;
  }

  private get mayRun(): boolean {
    const { options } = this;
    return !this.isClosed && options.quorum.quorate && options.isServing() && options.fencing?.()?.isExcluded !== true;
  }

  /** Call it from `ringLeft` and `configurationChanged`, so that the loss of quorum takes effect at once. */
  check(): void {
    if (!this.mayRun) this.close();
  }

  /** Call it after each synchronization: an announcement of the previous ring may have been lost. */
  synchronized(): void {
    this.isAnnouncing = false;
    this.check();
  }

  /** Call it when this node's own announcement is delivered, after the replicated state has been updated. */
  announced(serving: boolean, generation: number): void {
    this.isAnnouncing = false;
    if (serving && generation === this.generation) {
      this.generation++;
      this.isClosed = this.isRetired;
    }
    this.check();
  }

  /** Kills all programs. The gate then opens again if it can, unless `forGood` is set because the machine is going down. */
  close(forGood = false): void {
    this.isClosed = true;
    this.isRetired ||= forGood;
    if (this.isKilling) return;
    this.isKilling = true;
    this.options.killAll(() => {
      this.isKilling = false;
      this.announce();
      // Until the others know, they would fence this node when it leaves, or wait for it.
      const { options } = this;
      if (options.retainsWork?.() === true) return;
      if (this.isAnnouncing && (options.fencing?.() !== undefined || options.delaysTakeover?.() === true)) return;
      this.whenGone?.();
      this.whenGone = undefined;
    });
  }

  /** Call it from `prepareStop`. It closes the gate for good, and calls `done` when the last process has exited. */
  retire(done: () => void): void {
    const { isOpen, options } = this;
    this.whenGone = done;
    this.isRetired = true;
    if (isOpen && options.stopAll !== undefined) options.stopAll(() => this.close());
    else this.close();
  }

  private announce(): void {
    const { options } = this;
    const mayStart = options.fencing?.()?.mayStartWork !== false && options.isExclusive?.() !== false;
    const serving = options.quorum.quorate && !this.isRetired && mayStart;
    if (this.isAnnouncing || !options.isMember() || (!serving && !options.isServing())) return;
    if (!serving && options.retainsWork?.() === true) return;
    this.isAnnouncing = true;
    options.announce(serving, this.generation);
  }
}
