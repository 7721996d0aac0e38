import { attempt } from '../../base/errors.js';
import { hashOf } from '../digest.js';
import { encoded } from '../snapshot-blocks.js';
import { logHas } from './catch-up-source.js';
import { DigestReader } from './digest.js';
import type { LocalCopy } from './local-copy.js';
import type { Checkpoint } from './messages.proto.js';
import { codeName } from './operations.js';

/** A digest up to this cost, of about 30,000 short records, does not noticeably delay a start or a stop. */
const QUICK_COST = 16 * 1024 * 1024;

/** Stores the digests of the state and of the replies beside the log, and checks that a replay reproduces them. */
export class ReplayCheck<S> {
  isPending = false;
  /** The replay has given another result, which a new format of records or replies may explain. */
  doubt: string | undefined;
  private readonly reader: DigestReader<S>;

  constructor(private readonly copy: LocalCopy<S>) {
    this.reader = new DigestReader(copy);
  }

  /** A checkpoint that the replay has failed stays, so that the previous code can pass it. */
  store(checkpoint: Checkpoint): void {
    if (this.mayStore) this.copy.store({ checkpoint });
  }

  /** Stores a checkpoint of the present state, unless that would take long. */
  storeNow(done: () => void): void {
    const { machine, metadata, log, isLoading } = this.copy;
    const { index = 0, cost = log.sizes.snapshot } = metadata.checkpoint ?? {};
    if (isLoading || !this.mayStore || !machine.isUsed || index === machine.applied || cost > QUICK_COST) return done();
    this.reader.read(0, (checkpoint) => {
      if (checkpoint !== undefined) this.store(checkpoint);
      log.sync(done);
    });
  }

  /** Call it before the log is replayed. `done` is called if the check was pending. */
  begin(done: () => void): void {
    const { machine, metadata, log } = this.copy;
    const stored = metadata.checkpoint;
    const code = codeName(this.copy.service.operations.own);
    const unchecked = log.lastIndex - Math.max(stored?.index ?? 0, log.snapshot.index);
    if (unchecked > 0 && stored !== undefined && stored.code !== code)
      this.copy.context.log.log(
        'notice',
        `Service ${this.copy.service.name} has new code, and cannot check its replay of the last ${unchecked} entries`,
      );
    if (stored === undefined || stored.index <= log.snapshot.index || !logHas(log, stored)) return;
    log.commit(stored.index);
    this.isPending = true;
    const end = (replayed: Checkpoint | undefined): void => {
      if (replayed !== undefined && replayed.digest !== stored.digest) this.judge(stored, replayed);
      this.isPending = false;
      done();
    };
    machine.at(stored.index, () => {
      const isSame = stored.code === code && stored.replies === machine.replies;
      if (isSame && stored.cost > QUICK_COST) end(undefined);
      else this.reader.read(0, end);
    });
  }

  private get mayStore(): boolean {
    const { stopped, metadata, damage, log } = this.copy;
    if (this.copy.machine.isForeign) return false;
    return (stopped ?? metadata.dispute ?? damage ?? this.doubt) === undefined && log.health.state === 'ok';
  }

  /** The states differ in their bytes. That proves a changed history only if the format is the same and the replies differ too. */
  private judge(stored: Checkpoint, replayed: Checkpoint): void {
    const hasOtherReplies = stored.replies !== replayed.replies;
    const hasSameFormat = this.keepsFormat(stored.sample) ?? (hasOtherReplies || stored.code === replayed.code);
    const text =
      `a replay of the log by ${replayed.code} gives a different state at revision ${stored.revision} ` +
      `than ${stored.code === replayed.code ? 'before' : `${stored.code} had`}`;
    if (hasSameFormat && hasOtherReplies) return this.copy.stop(text);
    if (hasSameFormat || hasOtherReplies) this.doubt = text;
    const note =
      this.doubt === undefined ? 'the replies are equal, so it is taken for a new format' : 'see chorale status';
    this.copy.context.log.log('warning', `Service ${this.copy.service.name}: ${text}; ${note}`);
  }

  /** Whether this code writes a record of the earlier code as it has read it. Undefined if the record cannot be loaded alone. */
  private keepsFormat(sample: Uint8Array): boolean | undefined {
    const { service } = this.copy;
    if (sample.length === 0) return undefined;
    return attempt(() => {
      const stage = service.stage();
      service.load(stage, sample);
      return Array.from(encoded(service.recordsOf(stage)), (record) => hashOf(record)).includes(hashOf(sample));
    });
  }
}
