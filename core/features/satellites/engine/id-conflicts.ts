import type { Clock } from '../../../base/clock.js';
import type { Condition } from '../../../base/conditions.js';
import type { Logger } from '../../../base/logger.js';
import { MEMBERSHIP } from '../../../client/protocol/node-conditions.js';
import type { IdConflict } from '../server/messages.js';

/** A refused satellite tries each parent again several times within this time. */
const REMEMBERED_MS = 20_000;
/** The status names no more ids than this. */
const MAX_SHOWN = 10;

/** The satellite ids for which this node has recently refused a second machine. */
export class IdConflicts {
  private readonly recent = new Map<number, { since: number; last: number; condition?: Condition }>();

  constructor(
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  get conditions(): Condition[] {
    this.forgetOld();
    return [...this.recent.values()].flatMap(({ condition }) => condition ?? []).slice(0, MAX_SHOWN);
  }

  /** @param goneMs a machine that has rebooted is refused for less than this time, until its old link counts as lost */
  refused({ nodeId, address, holder }: IdConflict, goneMs: number): void {
    this.forgetOld();
    const now = this.clock.now();
    const known = this.recent.get(nodeId) ?? { since: now, last: now };
    this.recent.set(nodeId, known);
    known.last = now;
    if (known.condition !== undefined || (address === holder && now - known.since < goneMs)) return;
    known.condition = MEMBERSHIP.raise('satellite-id-in-use', { node: nodeId, address, holder });
    this.log.log('warning', known.condition.text);
  }

  /** The conflict is over if the holder has lost its link. */
  holderLost(nodeId: number): void {
    this.recent.delete(nodeId);
  }

  private forgetOld(): void {
    for (const [nodeId, { last }] of this.recent)
      if (this.clock.now() - last > REMEMBERED_MS) this.recent.delete(nodeId);
  }
}
