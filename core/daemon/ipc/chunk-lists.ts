/** libqb clients send and read one message per chunk. The addon converts between such chunks and lists, in one call for each list. */
import { ChunkField, type NativeIpc } from '../../platform/native-ipc.js';
import type { RingReader, RingWriter } from '../../client/protocol/libqb/ring.js';
import type { EventList, RequestMerging } from '../../client/protocol/list.js';

/** The maximum size of a merged request. */
const LIST_BYTES = 16 * 1024;
/** Copying a longer request would cost as much as merging saves. */
const MAX_MERGED_BYTES = 4096;

const fields = new Uint32Array(Object.keys(ChunkField).length);

/** Moves events from the list to the ring buffer while they fit into its contiguous free space. Returns how many. */
export function expandEvents(native: NativeIpc, list: EventList, writer: RingWriter): number {
  const { entries } = list;
  fields[ChunkField.RING_AT] = writer.position;
  fields[ChunkField.RING_END] = writer.contiguousEnd();
  fields[ChunkField.LIST_AT] = entries.offset + list.at;
  fields[ChunkField.LIST_END] = entries.offset + entries.length;
  fields[ChunkField.MAX_COUNT] = list.count;
  fields[ChunkField.LENGTH_AT] = list.lengthAt;
  const count = native.expandEvents(fields, writer.ring, entries.bytes, list.head);
  writer.advanceTo(fields[ChunkField.RING_AT]);
  list.at = fields[ChunkField.LIST_AT]! - entries.offset;
  list.count -= count;
  return count;
}

/** Merges consecutive requests of one client into a list request. */
export class RequestMerger {
  /** The last list, valid until the next `merge`. The buffer is allocated on first use, since most clients never have a backlog. */
  bytes = new Uint8Array(0);
  data = new DataView(this.bytes.buffer);
  readonly offset = 0;
  length = 0;

  constructor(
    private readonly native: NativeIpc,
    private readonly merging: RequestMerging,
  ) {}

  /** Consumes the request that the reader has selected, and those after it that can be merged. Returns how many; 0 if it cannot be merged. */
  merge(reader: RingReader): number {
    const { merging } = this;
    const { length, waiting } = reader;
    if (waiting === 0 || reader.bytes !== reader.ring || length < merging.dataAt || length > MAX_MERGED_BYTES) return 0;
    if (reader.data.getUint32(reader.offset, true) !== merging.requestId) return 0;
    if (this.bytes.length === 0) {
      this.bytes = new Uint8Array(LIST_BYTES);
      this.data = new DataView(this.bytes.buffer);
    }
    fields[ChunkField.RING_AT] = reader.position;
    fields[ChunkField.RING_END] = reader.ring.length;
    fields[ChunkField.LIST_END] = LIST_BYTES;
    fields[ChunkField.MAX_COUNT] = 1 + reader.takeAll();
    fields[ChunkField.LENGTH_AT] = merging.lengthAt;
    fields[ChunkField.DATA_AT] = merging.dataAt;
    fields[ChunkField.KEY_AT] = merging.keyAt;
    fields[ChunkField.REQUEST_ID] = merging.requestId;
    fields[ChunkField.LIST_ID] = merging.listId;
    const count = this.native.mergeRequests(fields, reader.ring, this.bytes);
    if (count > 0) reader.reclaimTo(fields[ChunkField.RING_AT], count);
    this.length = fields[ChunkField.LIST_AT]!;
    return count;
  }
}
