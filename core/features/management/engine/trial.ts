import type { Clock } from '../../../base/clock.js';
import type { Logger } from '../../../base/logger.js';
import type { ManagedConfig } from './contract.js';
import { Phase, type Summary } from './messages.proto.js';
import type { RingView } from './ring-view.js';

/** One quorate ring must last so long under the new file. */
const STABLE_MS = 500;

export interface TrialDependencies {
  readonly config: ManagedConfig;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly quorum: { readonly quorate: boolean };
}

/** Runs a pushed file from memory, and installs it only when all participants have confirmed it. */
export class Trial {
  phase: Phase = Phase.SWITCHING;
  /** Without this node's confirmation, no node installs the version. */
  hasConfirmed = false;
  private isWorking = true;
  private problem = '';
  private stable: { readonly view: RingView; readonly since: number } | undefined;

  constructor(
    private readonly dependencies: TrialDependencies,
    readonly version: number,
    readonly participants: readonly number[],
    private readonly deadline: number,
    private readonly phaseChanged: (problem: string) => void,
  ) {
    dependencies.config.tryOut(version, this.next(Phase.RUNNING));
  }

  /** @param view undefined while the ring or its view is incomplete */
  advance(view: RingView | undefined): void {
    const { config, clock, quorum } = this.dependencies;
    const { version, participants } = this;
    if (this.isWorking || this.phase === Phase.ENDED) return;
    const allAre = (...phases: Phase[]): boolean =>
      participants.every((node) => {
        const state = view?.states.get(node);
        return state?.promised === version && phases.includes(state.phase!);
      });
    if (allAre(Phase.CONFIRMED) || view?.latest.version === version)
      return config.install(version, this.next(Phase.ENDED));
    const isAbandoned = participants.some((node) => view?.members.includes(node) && !view.installing.has(node));
    if (isAbandoned || clock.now() >= this.deadline) return this.revert();
    if (view === undefined || !quorum.quorate || !allAre(Phase.RUNNING, Phase.CONFIRMED)) this.stable = undefined;
    else if (this.stable?.view !== view) this.stable = { view, since: clock.now() };
    else if (!this.hasConfirmed && clock.now() >= this.stable.since + STABLE_MS) {
      this.hasConfirmed = true;
      config.keepAlternate(version, this.next(Phase.CONFIRMED));
    }
  }

  private revert(): void {
    const { config, logger } = this.dependencies;
    const cause = this.problem || 'no quorate ring of all its nodes has confirmed it';
    logger.log('warning', `this node returns from configuration version ${this.version} to its file: ${cause}`);
    config.revert(this.next(Phase.ENDED));
  }

  /** Begins a step, and returns the callback for its end. */
  private next(phase: Phase): (problem?: string) => void {
    this.isWorking = true;
    return (problem) => {
      this.problem ||= problem ?? '';
      if (problem !== undefined) return this.revert();
      this.isWorking = false;
      this.phase = phase;
      this.phaseChanged(this.problem);
    };
  }
}

/**
 * A failure during the confirmation can leave nodes on two files that have no link or cipher in common. A node without quorum
 * therefore runs the other file from time to time, so that the nodes meet and take over the highest version.
 */
export class AlternateFile {
  /** The other file of the last trial, until all its nodes are known to run one version. */
  version: number | undefined;
  private isInUse = false;
  private switchAt: number | undefined;

  constructor(private readonly dependencies: TrialDependencies) {}

  /** A trial replaces whichever file is in use. */
  interrupt(): void {
    this.isInUse = false;
    this.switchAt = undefined;
  }

  get isActive(): boolean {
    return this.switchAt !== undefined;
  }

  advance({ version, trialMs }: Summary, isAgreed: boolean): void {
    const { config, clock, logger, quorum } = this.dependencies;
    if (isAgreed && this.version !== undefined) {
      this.version = undefined;
      config.forgetAlternate();
    }
    if (this.isInUse) {
      if (this.version !== undefined && clock.now() < this.switchAt!) return;
      config.revert(() => undefined);
      this.interrupt();
    }
    if (this.version === undefined || quorum.quorate) return this.interrupt();
    // The two sides wait for different times, or they could always switch together.
    this.switchAt ??= clock.now() + (this.version > version ? 1 : 3) * trialMs;
    if (clock.now() < this.switchAt) return;
    logger.log('notice', `this node is not quorate, and looks for nodes with configuration version ${this.version}`);
    this.isInUse = true;
    this.switchAt = clock.now() + trialMs;
    config.tryOut(this.version, () => undefined);
  }
}
