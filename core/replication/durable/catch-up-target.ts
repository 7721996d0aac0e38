import { invariant } from '../../base/invariant.js';
import { withName } from '../../base/node-list.js';
import { wholeRecords } from '../snapshot-chunks.js';
import type { DurableLog, Position } from '../storage/durable-log.js';
import { logHas } from './catch-up-source.js';
import type { Plan } from './election.js';
import type { EpochContext } from './epoch.js';
import { Fetch, type Part } from './messages.proto.js';
import { StagedSnapshot } from './snapshots.js';
import type { IncomingSnapshot } from './transfers.js';
import { Fn, PAIR_BYTES, doubleAt } from './wire.js';

/** Beyond this, the oldest of the entries that were ordered during the catch-up are dropped, and fetched later. */
const MAX_HELD_BYTES = 64 * 1024 * 1024;
const PROGRESS_INTERVAL_MS = 5000;

/** Brings this node's log up to that of an epoch, while the other members go on. */
export class CatchUpTarget<S> {
  /** Up to this index, the log is known to be the epoch's. */
  matched = 0;
  /** The log lacks code or commands that this node or the source keeps off the ring. */
  isWithheld = false;
  private isAsking = false;
  /** The epoch's latest entries, and the index of the first. */
  private held: Uint8Array[] = [];
  private heldFrom: number;
  private heldBytes = 0;
  /** The beginning of an entry that continues in the next part. */
  private readonly pieces: Uint8Array[] = [];
  private bytes = 0;
  private hadSnapshot = false;
  private readonly began: number;
  private progressLogged: number;

  constructor(
    private readonly context: EpochContext<S>,
    private readonly plan: Plan,
  ) {
    this.heldFrom = plan.last.index + 1;
    this.began = this.progressLogged = context.clock.now();
    if (!this.resume()) this.fetch();
  }

  /** Keeps a copy of the epoch's next entry. */
  hold(entry: Uint8Array): void {
    this.held.push(new Uint8Array(entry));
    this.heldBytes += entry.length;
    if (this.heldBytes <= MAX_HELD_BYTES) return;
    const dropped = this.held.splice(0, Math.ceil(this.held.length / 4));
    this.heldFrom += dropped.length;
    for (const { length } of dropped) this.heldBytes -= length;
  }

  /** Returns true when the log has all entries of the epoch so far. */
  receive(part: Part, source: number): boolean {
    const { snapshot, records, last } = part;
    const { confidential } = this.context.service;
    if (part.isWithheld) return this.withheld();
    if (this.isWithheld && !this.isAsking) return false;
    this.isWithheld = this.isAsking = false;
    const incoming = snapshot && this.incoming(source, snapshot);
    for (const { length } of records) this.bytes += length;
    incoming?.staged.loadPart(part);
    if (incoming !== undefined) incoming.parts++;
    for (const record of incoming === undefined ? wholeRecords(part, this.pieces) : []) {
      if (confidential.withholdsEntry(record.subarray(PAIR_BYTES))) return this.withheld();
      this.takeEntry(this.context.log, record);
    }
    if (incoming !== undefined && confidential.withholdsState(incoming.staged)) return this.withheld();
    if (!last) return this.report(false);
    // An answer without a snapshot may be the refusal to resume one.
    const isRefused = incoming === undefined && this.context.transfers.incoming !== undefined;
    this.context.transfers.incoming = undefined;
    if (incoming !== undefined && !this.install(incoming)) return false;
    if (isRefused || this.matched < this.heldFrom - 1) {
      this.fetch();
      return false;
    }
    const { log } = this.context;
    invariant(this.matched >= this.context.machine.committed, 'a catch-up keeps the committed entries', this.matched);
    log.truncate(this.matched);
    for (const entry of this.held.slice(this.matched + 1 - this.heldFrom)) log.append(this.plan.epoch, entry);
    return this.report(true);
  }

  /** Asks again for what was withheld, if this node may take it by now. */
  retry(): void {
    if (!this.isWithheld || this.isAsking || this.context.service.confidential.exposure !== undefined) return;
    this.isAsking = true;
    this.fetch();
  }

  /** Ends the catch-up until `retry`. */
  withheld(): false {
    this.isWithheld = true;
    this.isAsking = false;
    this.pieces.length = 0;
    this.context.transfers.incoming = undefined;
    return false;
  }

  private incoming(source: number, position: Position): IncomingSnapshot<S> {
    const { transfers, service } = this.context;
    return (transfers.incoming ??= { source, position, staged: new StagedSnapshot(service), parts: 0 });
  }

  /** Asks for the rest of a snapshot that began in an earlier epoch, if its sender is a member and this node can apply what follows it. */
  private resume(): boolean {
    const { transfers, service, outbox } = this.context;
    const { epoch, loggedGeneration, start } = this.plan;
    if (transfers.incoming === undefined || service.generation < loggedGeneration) return false;
    const { source: resumeFrom, parts: resumeAfter, position: last } = transfers.incoming;
    if (!start.members.some(({ node }) => node === resumeFrom)) return false;
    const fetch = { epoch, last, committed: last, through: 0, needsSnapshot: true, resumeFrom, resumeAfter };
    outbox.send(Fn.FETCH, Fetch.encode(fetch));
    return true;
  }

  private fetch(): void {
    const { log, machine, service, outbox, transfers } = this.context;
    const { epoch, loggedGeneration } = this.plan;
    transfers.incoming = undefined;
    const committed = { epoch: log.epochAt(machine.committed), index: machine.committed };
    const last = this.matched > 0 ? { epoch: log.epochAt(this.matched), index: this.matched } : log.last;
    const needsSnapshot = service.generation < loggedGeneration && !this.hadSnapshot;
    const through = this.heldFrom - 1;
    outbox.send(Fn.FETCH, Fetch.encode({ epoch, last, committed, through, needsSnapshot, resumeAfter: 0 }));
  }

  /** An entry is dropped only if it conflicts: an equal one may be committed on the strength of this node's disk. */
  private takeEntry(log: DurableLog, record: Uint8Array): void {
    const position = { epoch: doubleAt(record, 0), index: doubleAt(record, 8) };
    const { epoch, index } = position;
    this.matched = index;
    if (index <= log.base.index || logHas(log, position)) return;
    invariant(index > this.context.machine.committed, 'a committed entry is never replaced', index);
    invariant(index <= log.lastIndex + 1, 'fetched entries are consecutive', index, log.lastIndex);
    log.truncate(index - 1);
    log.append(epoch, record, PAIR_BYTES);
  }

  /** Returns false if the node keeps its own state. */
  private install({ position, staged }: IncomingSnapshot<S>): boolean {
    const { log, machine, logger, service } = this.context;
    this.hadSnapshot = true;
    if (machine.divergesFrom(staged, position)) {
      if (!this.context.mayDiscard) {
        this.context.diverged();
        return false;
      }
      logger.log(
        'error',
        `Service ${service.name} discards the last changes that node ${withName(this.context.nodeId, logger)} had committed: node ${withName(this.plan.source, logger)} ` +
          'went on without them, after a split brain or an accepted loss',
      );
    }
    if (position.index >= machine.committed && logHas(log, position)) log.commit(position.index);
    else log.reset(position);
    this.matched = position.index;
    this.context.replacing();
    machine.install(staged, position.index);
    return true;
  }

  private report(isDone: boolean): boolean {
    const { clock, logger, service } = this.context;
    const now = clock.now();
    if (!isDone && now - this.progressLogged < PROGRESS_INTERVAL_MS) return false;
    this.progressLogged = now;
    const amount = `${Math.round(this.bytes / 1024)} KiB in ${((now - this.began) / 1000).toFixed(1)} s`;
    logger.log(
      isDone && !this.hadSnapshot ? 'debug' : 'notice',
      `Service ${service.name} ${isDone ? 'has caught up' : 'is catching up'} with node ${withName(this.plan.source, logger)}: ${amount}`,
    );
    return isDone;
  }
}
