import { concat } from '../../../base/bytes.js';
import { Entry } from '../engine/map/entry.js';
import { NO_BYTES } from '../protocol/defined.js';
import { Effects, type Write } from '../protocol/defined.proto.js';
import type { DefinedState } from './state.js';
import { TIMER_PREFIX } from './timers.js';

/** Protobuf's tag of `Effects.writes`. */
const WRITE_TAG = 0x0a;

/** Applies the writes of a migration to a copy of the keys as its pieces arrive, so that the last one has little left to do. */
export class StagedWrites {
  readonly state: DefinedState;
  readonly timers: Write[] = [];
  /** The encoded effects without the writes that are staged. */
  rest: Uint8Array = NO_BYTES;
  private taken = 0;

  constructor(current: DefinedState) {
    this.state = current.withCopiedKeys();
  }

  /** @param pieces all so far */
  advance(pieces: readonly Uint8Array[]): void {
    const bytes = concat([this.rest, ...pieces.slice(this.taken)]);
    const end = endOfWrites(bytes);
    this.taken = pieces.length;
    this.rest = bytes.subarray(end);
    for (const write of Effects.view(bytes.subarray(0, end)).writes) {
      this.state.put(new Entry(write.key, write.value, 0));
      if (write.key.startsWith(TIMER_PREFIX)) this.timers.push(write);
    }
  }
}

/** The length of the complete writes with which encoded effects begin. */
function endOfWrites(bytes: Uint8Array): number {
  let end = 0;
  while (bytes[end] === WRITE_TAG) {
    let at = end + 1;
    let length = 0;
    for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 0x80) {
      if (at === bytes.length) return end;
      byte = bytes[at++]!;
      length += (byte & 0x7f) * factor;
    }
    if (at + length > bytes.length) break;
    end = at + length;
  }
  return end;
}
