import type { Clock } from '../../../base/clock.js';
import type { Logger } from '../../../base/logger.js';
import type { ManagedConfig } from './contract.js';
import type { Send } from './coordinator.js';
import { Step, type Change } from './messages.proto.js';
import type { RingView } from './ring-view.js';

const RETRY_MS = 5000;

/** Brings a member that has missed a change to the latest version, from the file of another member. */
export class CatchUp {
  /** The reason why this node is still behind; empty if there is none. */
  problem = '';
  private notBefore = 0;
  private fetches = 0;
  private isWriting = false;

  constructor(
    private readonly config: ManagedConfig,
    private readonly clock: Clock,
    private readonly log: Logger,
    private readonly send: Send,
    /** The version that this node should take over now, if any. */
    private readonly wanted: () => number | undefined,
  ) {}

  ringFormed(): void {
    this.notBefore = this.fetches = 0;
  }

  /** Asks the members that have the version in turn, since one with an edited file cannot answer. */
  advance(view: RingView): void {
    const version = this.wanted();
    if (version === undefined) [this.fetches, this.problem] = [0, ''];
    if (version === undefined || this.isWriting || this.clock.now() < this.notBefore) return;
    const sources = view.managed.filter((node) => view.states.get(node)!.summary.version === version);
    if (this.fetches === sources.length && this.problem === '') {
      this.failed(
        version,
        `the file on ${view.names(sources)} has edits that are not in use: push or undo them, or see the log there`,
      );
    }
    this.notBefore = this.clock.now() + RETRY_MS;
    this.send(Step.FETCH, { nodeId: sources[this.fetches++ % sources.length]! });
  }

  received(version: number, sent: Change): void {
    const { config } = this;
    if (this.isWriting || version !== this.wanted()) return;
    this.isWriting = true;
    config.prepare(version, { ...sent, trial: true, force: true, missed: true }, (prepared) => {
      this.isWriting = false;
      if ('problem' in prepared) return this.failed(version, prepared.problem);
      if (version !== this.wanted()) return;
      this.isWriting = true;
      config.install(version, (problem) => {
        this.isWriting = false;
        if (problem !== undefined) return this.failed(version, problem);
        this.notBefore = 0;
        this.log.log('notice', `this node had missed version ${version} of the configuration, and has taken it over`);
        for (const note of prepared.notes) this.log.log('warning', note);
      });
    });
  }

  private failed(version: number, problem: string): void {
    if (problem === this.problem) return;
    this.problem = problem;
    this.log.log(
      'error',
      `this node cannot take over version ${version} of the configuration, and retries: ${problem}`,
    );
  }
}
