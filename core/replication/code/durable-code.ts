import type { PluginCode } from '../../host/contract/plugin-code.js';
import { recovering, unavailable, type Availability } from '../durable/availability.js';
import type { Plan } from '../durable/election.js';
import type { LocalCopy } from '../durable/local-copy.js';
import { nodeOf } from '../durable/voters.js';
import type { Report } from '../durable/wire.js';
import { CodeStanding } from '../messages.proto.js';
import { CodeChoice, SWITCHING, standingOf } from './choice.js';

/** A node whose disk has not taken the snapshot in this time switches without it, and takes another member's state. */
const SNAPSHOT_MS = 60_000;

const CLOSING = recovering('the nodes are switching to other code');
const ENDING = unavailable('waiting', SWITCHING);

/** The part of a durable engine in the choice of a code. */
export class DurableCode<S> {
  private choice: CodeChoice | undefined;
  private isSaving = false;
  /** This node's engine is about to be replaced. */
  private isEnding = false;

  /** @param changed `availability` has changed */
  constructor(
    private readonly code: PluginCode,
    private readonly copy: LocalCopy<S>,
    private readonly changed: () => void,
  ) {}

  /** It overrides that of the epoch. */
  get availability(): Availability | undefined {
    if (this.isEnding) return ENDING;
    return this.choice?.closing && CLOSING;
  }

  /** For the report of a round. */
  announce(): Uint8Array {
    const { machine } = this.copy;
    const { isForeign } = machine;
    const isOwn = machine.start?.code === this.code.running.id && this.code.supersededBy === undefined;
    const hasServed = isOwn && !isForeign && !this.copy.isLoading;
    return CodeStanding.encode({ ...standingOf(this.code, hasServed ? machine.position.epoch : 0), isForeign });
  }

  /** Returns the reports of the members that may take part in the election. The others count as absent, which is always safe. */
  choose(reports: readonly Report[]): readonly Report[] {
    const { context, service } = this.copy;
    const choice = CodeChoice.of(reports.map((one) => [nodeOf(one), one.code && CodeStanding.decode(one.code)]));
    this.choice = choice;
    this.code.chosen(choice?.verdictFor(context.nodeId, service.name, context.log));
    if (choice === undefined) return reports;
    if (!choice.has(context.nodeId)) this.retreat();
    // Until the old code has read its log, nobody knows whether it has entries that only this code may apply.
    const keepsEngine = (one: Report): boolean => choice.closing !== undefined || one.loading;
    if (this.isSwitching && !reports.some((one) => nodeOf(one) === context.nodeId && keepsEngine(one))) this.end();
    return reports.filter((one) => (keepsEngine(one) ? choice.has(nodeOf(one)) : choice.runs(nodeOf(one))));
  }

  /** Names the code in the epoch's first entry. Without an epoch, the members that stand by may be the cause. */
  complete(outcome: Plan | Availability): Plan | Availability {
    const { choice } = this;
    if (choice === undefined) return outcome;
    if (!('epoch' in outcome)) {
      if (outcome.reason !== 'too-few-members') return outcome;
      this.retreat();
      return this.difference ?? outcome;
    }
    const { closing, code } = choice;
    return {
      ...outcome,
      start: { ...outcome.start, code: (closing ?? code!).id, ...(closing && { nextCode: code!.id }) },
    };
  }

  /** Why this node takes no part in the election. */
  get exclusion(): Availability {
    return this.isSwitching ? CLOSING : this.difference!;
  }

  /** The first entry of the epoch is applied. */
  epochServes({ start }: Plan): void {
    const { machine, context } = this.copy;
    if (start.nextCode === undefined) return machine.isForeign ? undefined : this.code.served(true);
    if (!this.isSwitching || this.isSaving) return;
    if (machine.isForeign) return this.end();
    this.isSaving = true;
    const saved = (): void => {
      timer.stop();
      this.isSaving = false;
      if (this.isSwitching) this.end();
    };
    const timer = context.clock.timer(saved);
    timer.start(SNAPSHOT_MS);
    machine.save(saved);
  }

  private get isSwitching(): boolean {
    return this.choice?.switching.includes(this.copy.context.nodeId) === true;
  }

  private get difference(): Availability | undefined {
    const difference = this.choice!.difference(this.copy.service.name, this.copy.context.log);
    return difference && unavailable('waiting', difference.text);
  }

  private retreat(): void {
    const failure = this.choice!.failureFor(this.copy.context.nodeId);
    if (failure !== undefined) this.code.retreat(failure);
  }

  private end(): void {
    this.isEnding = true;
    this.changed();
    this.code.switchNow();
  }

  /** The host has not replaced the engine after all. */
  offerChanged(): void {
    this.isEnding = false;
  }
}
