import { formatRingId, sameRing, type RingId } from '../../base/ring.js';
import { byteOrderOf, FrameType, frameTypeOf } from '../../totem/wire/header.js';
import { decodeCommitToken } from '../../totem/wire/membership.js';
import { OrfToken } from '../../totem/wire/orf-token.js';
import { Tag } from './format.js';
import { BadRecord, type RecordCursor } from './record-cursor.js';
import { isInput, skipFields, type Recording } from './recording.js';

/** An input of a recorded node, described as a log line. */
export interface RecordedInput {
  /** Microseconds after the beginning. */
  readonly timeUs: number;
  /** A log subsystem, such as TOTEM. */
  readonly subsystem: string;
  readonly text: string;
  /** The ring of the last token, its members if known, and the token's sequence number. */
  readonly place: { readonly ring: RingId; readonly members: readonly number[]; readonly sequence: number } | undefined;
}

const SIMPLE = new Map<number, string>([
  [Tag.START, 'The node starts'],
  [Tag.LEAVE, 'The node is asked to leave'],
  [Tag.REFORM, 'The node is asked to re-form the ring'],
  [Tag.RECONFIGURE, 'The node gets a new configuration'],
]);

/**
 * Lists ring changes, client connections and the daemon's commands without a replay, for a version that would behave differently from
 * the recorded node.
 */
export function* recordedInputs(recording: Recording, afterUs: number, untilUs = Infinity): Generator<RecordedInput> {
  const cursor = recording.records();
  const reader = new InputReader(cursor);
  try {
    while (!cursor.done) {
      for (const input of reader.next()) {
        if (input.timeUs > untilUs) return;
        if (input.timeUs > afterUs) yield input;
      }
    }
  } catch (error) {
    // The recording was validated before, but the file may have changed since.
    if (!(error instanceof BadRecord)) throw error;
  }
}

class InputReader {
  private timeUs = 0;
  private ring: RingId | undefined;
  private members: readonly number[] = [];
  private sequence = 0;
  private forming = '';
  private connections = 0;
  private readonly programs = new Map<number, readonly [service: string, pid: number]>();
  private readonly token = new OrfToken();

  constructor(private readonly cursor: RecordCursor) {}

  /** The inputs that the next record describes, usually none. */
  next(): RecordedInput[] {
    const { cursor } = this;
    const tag = cursor.tag();
    if (isInput(tag) || tag === Tag.NOW) this.timeUs += cursor.number();
    switch (tag) {
      case Tag.RECEIVE:
        return Array.from({ length: cursor.number() }, () => this.frame(cursor.field())).flat();
      case Tag.INTERFACE:
        return this.line('TOTEM', `The network interface is ${cursor.number() === 1 ? 'up' : 'down'}`);
      case Tag.OPEN:
      case Tag.OPEN_GRANTED: {
        const service = cursor.text();
        const pid = cursor.number();
        for (let i = 0; i < 2; i++) cursor.number();
        if (tag === Tag.OPEN_GRANTED) cursor.text();
        this.programs.set(this.connections++, [service, pid]);
        return this.line(service.toUpperCase(), `Process ${pid} connects`);
      }
      case Tag.CLOSE: {
        const number = cursor.number();
        const [service, pid] = this.programs.get(number) ?? ['ipc', 0];
        this.programs.delete(number);
        return this.line(service.toUpperCase(), `Process ${pid} disconnects`);
      }
      case Tag.ENDED:
        return this.line('TOTEM', `The process of node ${cursor.number()} is reported to have exited`);
      default:
        skipFields(cursor, tag);
        return SIMPLE.has(tag) ? this.line('MAIN', SIMPLE.get(tag)!) : [];
    }
  }

  private frame(bytes: Uint8Array): RecordedInput[] {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const littleEndian = byteOrderOf(view, 0, bytes.length);
    if (littleEndian === undefined) return [];
    switch (frameTypeOf(view, 0)) {
      case FrameType.COMMIT_TOKEN: {
        const token = decodeCommitToken(view, 0, bytes.length, littleEndian);
        if (token === undefined || this.forming === formatRingId(token.ringId)) return [];
        this.forming = formatRingId(token.ringId);
        this.members = token.members;
        return this.line('TOTEM', `Ring ${this.forming} is being formed. Members: ${token.members.join(' ')}`);
      }
      case FrameType.ORF_TOKEN: {
        const { token } = this;
        if (!token.read(view, 0, bytes.length, littleEndian)) return [];
        const ring = { representative: token.representative, seq: token.ringSeq };
        this.sequence = token.seq;
        if (this.ring !== undefined && sameRing(ring, this.ring)) return [];
        this.ring = ring;
        if (formatRingId(ring) !== this.forming) this.members = [];
        return this.line('TOTEM', `The first token of ring ${formatRingId(ring)} has arrived`);
      }
      default:
        return [];
    }
  }

  private line(subsystem: string, text: string): RecordedInput[] {
    const { timeUs, ring, members, sequence } = this;
    return [{ timeUs, subsystem, text, place: ring && { ring, members, sequence } }];
  }
}
