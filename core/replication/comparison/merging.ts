import type { Condition } from '../../base/conditions.js';
import type { RepairOptions } from '../../host/contract/durability.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { REPLICATION } from '../conditions.js';
import { ALREADY_RUNNING, NOT_DIVERGED, type Reaction, type RepairDone } from './reaction.js';
import { differenceOf, verdictOf, type Answer } from './verdict.js';

/**
 * The reaction of Chorale's services that manage the nodes and their workloads. To stop one would end workloads or have nodes fenced, and
 * to go on would let two copies decide differently. Their states describe what the nodes do, and their merges already end a second active
 * copy. So the members form a new ring, on which each different state is merged like one side of a partition.
 */
export class Merging implements Reaction {
  /** Gives each of the different states a lineage of its own in the next transfer. */
  private suffix = '';
  /** The result of the last comparison, if it has found a difference. */
  private difference: string | undefined;
  private hasMergeFailed = false;
  private done: RepairDone | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly name: string,
  ) {}

  get hasDiverged(): boolean {
    return this.hasMergeFailed;
  }

  get conditions(): Condition[] {
    const { name, difference = '' } = this;
    return this.hasMergeFailed ? [REPLICATION.raise('memory-merge-failed', { name, difference })] : [];
  }

  takeLineageSuffix(): string {
    const { suffix } = this;
    this.suffix = '';
    return suffix;
  }

  compared(answers: readonly Answer[]): void {
    const { context, name, done, difference: before } = this;
    const verdicts = answers.map(({ code }) => verdictOf(answers, code, answers.length));
    const verdict = verdicts.find(({ groups }) => groups.length > 1);
    // Every member needs it, although a repair runs on only one.
    this.suffix = verdict === undefined ? '' : `~${answers.find(({ node }) => node === context.nodeId)?.digest}`;
    this.difference = verdict && differenceOf(verdict, context.log);
    // If a merge has not helped, further ones would only disturb the cluster every second.
    this.hasMergeFailed = verdict !== undefined && before !== undefined;
    this.done = undefined;
    done?.(this.difference);
    if (verdict === undefined || before !== undefined) return;
    context.log.log(
      'error',
      `Service ${name} has diverged, and merges its states: ${this.difference!}; please report it`,
    );
    context.synchronizeAgain?.();
  }

  repair({ from, keep }: RepairOptions, done: RepairDone): void {
    if (this.done !== undefined) return done(ALREADY_RUNNING);
    if (!this.hasMergeFailed) return done(NOT_DIVERGED);
    if (from !== undefined || keep === true) return done('its states are merged, so leave out --from and --keep');
    this.done = done;
    this.context.synchronizeAgain?.();
  }

  /** No comparison will follow, because this node is the only holder. */
  isAlone(): void {
    this.compared([]);
  }
}
