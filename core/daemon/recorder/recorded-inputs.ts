import { formatRingId, sameRing, type RingId } from '../../base/ring.js';
import { byteOrderOf, FrameType, frameTypeOf } from '../../totem/wire/header.js';
import { decodeCommitToken } from '../../totem/wire/membership.js';
import { OrfToken } from '../../totem/wire/orf-token.js';
import { Tag } from './format.js';
import type { NewestPart } from './newest-part.js';
import { BadRecord, type RecordCursor } from './record-cursor.js';
import { isInput, skipFields, type Recording } from './recording.js';

/** An input of a recorded node, described as a log line. */
export interface RecordedInput {
  /** Microseconds after the beginning. */
  readonly timeUs: number;
  /** A log subsystem, such as TOTEM. */
  readonly subsystem: string;
  readonly text: string;
  /** A frame, a request, or the JSON of a command. */
  readonly bytes?: Uint8Array;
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
 * the recorded node, and for a newest part.
 * @param isDetailed lists each frame, request and event from outside too
 */
export function* recordedInputs(
  part: Recording | NewestPart,
  afterUs: number,
  untilUs = Infinity,
  isDetailed = false,
): Generator<RecordedInput> {
  const cursor = part.records();
  const { timeUs = 0, connections = 0 } = 'first' in part ? part.first : {};
  const reader = new InputReader(cursor, timeUs, connections, isDetailed);
  try {
    while (!cursor.done) {
      for (const input of reader.next()) {
        if (input.timeUs > untilUs) return;
        if (input.timeUs > afterUs) yield input;
      }
    }
  } catch (error) {
    // A newest part may end within a record, and a running node may have overwritten any part since it was validated.
    if (!(error instanceof BadRecord)) throw error;
  }
}

class InputReader {
  private ring: RingId | undefined;
  private members: readonly number[] = [];
  private sequence = 0;
  private forming = '';
  private readonly programs = new Map<number, readonly [service: string, pid: number]>();
  private readonly token = new OrfToken();

  constructor(
    private readonly cursor: RecordCursor,
    private timeUs: number,
    private connections: number,
    private readonly isDetailed: boolean,
  ) {}

  /** The inputs that the next record describes, usually none. */
  next(): RecordedInput[] {
    const { cursor } = this;
    const tag = cursor.tag();
    if (isInput(tag) || tag === Tag.NOW) this.timeUs += cursor.number();
    switch (tag) {
      case Tag.RECEIVE:
        return Array.from({ length: cursor.number() }, () => cursor.field()).flatMap((bytes) => [
          ...this.frame(bytes),
          ...(this.isDetailed ? this.line('TOTEM', `Frame: ${frameName(bytes)}`, bytes) : []),
        ]);
      case Tag.REQUEST: {
        const [service, client] = this.program(cursor.number());
        const bytes = cursor.field();
        return this.isDetailed ? this.line(service, `${client} sends a request`, bytes) : [];
      }
      case Tag.COMMAND: {
        const [name, bytes] = [cursor.text(), cursor.field()];
        return this.isDetailed || name !== 'outside' ? this.line('MAIN', `Command: ${name}`, bytes) : [];
      }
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
        const [service, client] = this.program(number);
        this.programs.delete(number);
        return this.line(service, `${client} disconnects`);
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

  /** The subsystem and the name of a connection, which may be older than a newest part. */
  private program(number: number): [subsystem: string, name: string] {
    const [service = 'ipc', pid] = this.programs.get(number) ?? [];
    return [service.toUpperCase(), pid === undefined ? `Connection ${number}` : `Process ${pid}`];
  }

  private line(subsystem: string, text: string, bytes?: Uint8Array): RecordedInput[] {
    const { timeUs, ring, members, sequence } = this;
    return [{ timeUs, subsystem, text, ...(bytes && { bytes }), place: ring && { ring, members, sequence } }];
  }
}

function frameName(bytes: Uint8Array): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const type = byteOrderOf(view, 0, bytes.length) === undefined ? undefined : frameTypeOf(view, 0);
  return Object.entries(FrameType).find(([, one]) => one === type)?.[0] ?? 'unknown';
}
