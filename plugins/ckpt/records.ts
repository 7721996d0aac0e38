import { openKey, finishSteps, type SnapshotRecord, type Steps } from 'chorale/sdk/engine';
import { keyBytes, nameKey } from 'chorale/sdk/library';
import { Checkpoint, idKey } from './checkpoint.js';
import { StateRecord, type Attributes, type SectionRecord } from './messages.proto.js';
import type { CreationAttributes } from './attributes.js';
import { PART_BYTES } from './protocol.js';
import { SavedSections } from './saved-sections.js';
import { Section } from './section.js';
import type { CheckpointSpace } from './space.js';
import type { Transfer } from './transfers.js';

/** Shorter data is cheaper to copy than to compare separately. */
const MIN_LAZY_BYTES = 16 * 1024;

const COPIES_PER_STEP = 1024;

const NO_DATA = new Uint8Array(0);

export function toWire({ creationFlags: flags, anyTotal = false, ...rest }: CreationAttributes): Attributes {
  return { flags, anyTotal, ...rest };
}

export function fromWire({ flags: creationFlags, anyTotal, ...rest }: Attributes): CreationAttributes {
  return { creationFlags, ...rest, ...(anyTotal && { anyTotal }) };
}

type Records = IterableIterator<SnapshotRecord<CheckpointSpace>>;
type LoaderOf = (stage: CheckpointSpace) => RecordLoader;

/** Serializes the space as synchronization records, none much larger than PART_BYTES. */
export function* recordsOf(space: CheckpointSpace, loaderOf: LoaderOf): Records {
  yield spaceRecord(space);
  for (const checkpoint of space.checkpoints.values()) {
    yield checkpointRecord(checkpoint);
    yield* sectionRecords(checkpoint, checkpoint.sections.values(), loaderOf);
  }
  yield* transferRecords(space.transfers.values());
}

/** The same records, unaffected by changes after the last step. No data is copied. */
export function* stableRecordsOf(space: CheckpointSpace, loaderOf: LoaderOf): Steps<Records> {
  const lists: Iterable<SnapshotRecord<CheckpointSpace>>[] = [[spaceRecord(space)]];
  for (const checkpoint of space.checkpoints.values()) {
    const sections = new SavedSections(checkpoint.sections.size);
    for (const section of checkpoint.sections.values()) {
      sections.add(section);
      if (sections.length % COPIES_PER_STEP === 0) yield;
    }
    lists.push([checkpointRecord(checkpoint)], sectionRecords(checkpoint, sections, loaderOf));
    yield;
  }
  lists.push(transferRecords([...space.transfers.values()].map((one) => ({ ...one, parts: [...one.parts] }))));
  return (function* () {
    for (const list of lists) yield* list;
  })();
}

function* sectionRecords(checkpoint: Checkpoint, sections: Iterable<Section>, loaderOf: LoaderOf): Records {
  for (const section of sections) {
    for (let offset = 0; offset === 0 || offset < section.size; offset += PART_BYTES) {
      const part = partOf(section, offset);
      const encode = (): Uint8Array => StateRecord.encode({ section: part });
      if (part.data.length < MIN_LAZY_BYTES) yield encode();
      else {
        yield {
          content: [StateRecord.encode({ section: { ...part, data: NO_DATA } }), part.data],
          encode,
          loadInto: (stage) => loaderOf(stage).reuse(part, section, checkpoint),
        };
      }
    }
  }
}

function* transferRecords(transfers: Iterable<Transfer>): Records {
  for (const { owner, transfer, parts } of transfers) {
    for (const data of parts) yield StateRecord.encode({ part: { owner, transfer, data } });
  }
}

function spaceRecord({ lastStamp }: CheckpointSpace): Uint8Array {
  return StateRecord.encode({ space: { lastStamp } });
}

function checkpointRecord(checkpoint: Checkpoint): Uint8Array {
  const { id, name, attributes, unlinked, history, generated, active = '', opens } = checkpoint;
  return StateRecord.encode({
    checkpoint: {
      id,
      name: keyBytes(name),
      attributes: toWire(attributes),
      unlinked,
      history: history.changes,
      generated,
      active,
      opens: [...opens.values()],
    },
  });
}

function partOf(section: Section, offset: number): SectionRecord {
  const { id, expiration, lastUpdate, size, made } = section;
  const data = section.data.subarray(offset, offset + PART_BYTES);
  // Only the first part describes the section, so that a write leaves the records of the other parts equal for a merge.
  const about =
    offset === 0 ? { expiration, lastUpdate, size, made } : { expiration: 0n, lastUpdate: 0n, size: 0, made: 0 };
  return { id: keyBytes(id), ...about, offset, data };
}

/** Loads records into a space, in order. Throws for a malformed record. */
export class RecordLoader {
  private checkpoint: Checkpoint | undefined;
  private section: Section | undefined;
  /** This node's own section, whose memory `section` shares. */
  private original: Section | undefined;

  constructor(private readonly space: CheckpointSpace) {}

  load(bytes: Uint8Array): void {
    const { space: head, checkpoint, section, part } = StateRecord.decode(bytes);
    if (head !== undefined) this.space.lastStamp = head.lastStamp;
    if (part !== undefined) this.space.transfers.part(part.owner, part.transfer, part.data);
    if (checkpoint !== undefined) {
      const { id, name, attributes, opens, active, unlinked, history, generated } = checkpoint;
      if (attributes === undefined) throw new RangeError(`checkpoint ${id} has no attributes`);
      const made = new Checkpoint(id, nameKey(name), fromWire(attributes));
      Object.assign(made, { unlinked, generated });
      for (const change of history) made.history.add(change);
      made.active = active === '' ? undefined : active;
      for (const open of opens) made.opens.set(openKey(open.owner, open.handle), open);
      this.space.add((this.checkpoint = made));
    }
    if (section !== undefined) this.loadPart(section);
  }

  /**
   * Loads a part that this node's own state also has. An unchanged section shares its memory with the local one. That is safe only
   * within one checkpoint, where a merge keeps at most one section per id.
   */
  reuse(part: SectionRecord, section: Section, checkpoint: Checkpoint): void {
    if (part.offset === 0 && checkpoint.id === this.checkpoint?.id) {
      this.begin(part, section.data);
      this.original = section;
    } else if (part.offset === 0) this.loadPart({ ...part, data: new Uint8Array(part.data) });
    else if (section !== this.original) this.loadPart(part);
  }

  private loadPart(part: SectionRecord): void {
    const { offset, size, data } = part;
    if (offset === 0) {
      // Allocates the final size at once; later parts are written into it.
      const whole = data.length === size ? data : new Uint8Array(size);
      if (whole !== data) whole.set(data);
      return this.begin(part, whole);
    }
    if (this.original !== undefined) {
      // The last part of a section may be too short for `reuse`.
      const there = this.original.data.subarray(offset, offset + data.length);
      if (there.length === data.length && there.every((byte, at) => byte === data[at])) return;
      this.section!.overwrite(new Uint8Array(this.original.data));
      this.original = undefined;
    }
    if (this.section !== undefined) finishSteps(this.section.write(offset, data));
  }

  private begin({ id, expiration, lastUpdate, made }: SectionRecord, bytes: Uint8Array): void {
    if (this.checkpoint === undefined) throw new RangeError('a section without a checkpoint');
    this.original = undefined;
    this.section = Object.assign(new Section(idKey(id), expiration), { lastUpdate, made });
    this.section.overwrite(bytes);
    this.checkpoint.add(this.section);
  }
}
