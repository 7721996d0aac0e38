import { concat } from 'chorale/sdk/library';
import { Fields } from './fields.js';
import { Command, HEADER_BYTES, MAGIC, PROTOCOL_VERSION, REPLY, MAX_REQUEST_BYTES } from './protocol.js';

/** A message in either direction. `body` follows the header. */
export interface Packet {
  readonly command: number;
  readonly flags: number;
  readonly body: Uint8Array;
  /** Its magic number and version are those of this protocol. */
  readonly isKnown: boolean;
}

export function packet(command: number, body: Uint8Array = new Uint8Array(0), flags = 0): Uint8Array {
  return new Fields(HEADER_BYTES + body.length)
    .set32(0, MAGIC)
    .set32(4, PROTOCOL_VERSION)
    .set32(8, HEADER_BYTES + body.length)
    .set32(12, command)
    .set32(16, flags)
    .set(HEADER_BYTES, body).bytes;
}

/** A reply: a status and the requested data. */
export function reply(command: number, status: number, body: Uint8Array = new Uint8Array(0)): Uint8Array {
  return packet((command | REPLY) >>> 0, new Fields(4 + body.length).set32(0, status).set(4, body).bytes);
}

/** A notification for a listening client. */
export function eventPacket(reason: number, argument: number): Uint8Array {
  return packet(Command.EVENT, new Fields(8).set32(0, reason).set32(4, argument).bytes);
}

/** A data message, as delivered to the client bound to its port. */
export function dataPacket(source: number, port: number, data: Uint8Array): Uint8Array {
  return packet(
    (Command.DATA | REPLY) >>> 0,
    new Fields(8 + data.length).set32(0, source).set32(4, port).set(8, data).bytes,
  );
}

export function confchgPacket(
  members: readonly number[],
  left: readonly number[],
  joined: readonly number[],
): Uint8Array {
  const body = new Fields(12 + 4 * (members.length + left.length + joined.length));
  body.set32(0, members.length).set32(4, left.length).set32(8, joined.length);
  [...members, ...left, ...joined].forEach((node, i) => body.set32(12 + 4 * i, node));
  return packet(Command.CONFCHG, body.bytes);
}

/** A header has an invalid length, so the rest of the stream cannot be parsed. */
export class BrokenStream extends Error {
  constructor(readonly command: number) {
    super('received a message with an invalid length');
  }
}

/** Splits a stream into messages. */
export class PacketReader {
  private rest = new Uint8Array(0);

  /** `maxBytes` limits a body. */
  constructor(private readonly maxBytes = MAX_REQUEST_BYTES) {}

  /** Yields the messages that these bytes complete. Throws a BrokenStream after yielding the valid ones before it. */
  *read(bytes: Uint8Array): Generator<Packet> {
    this.rest = concat([this.rest, bytes]);
    while (this.rest.length >= HEADER_BYTES) {
      const header = new Fields(HEADER_BYTES, this.rest.subarray(0, HEADER_BYTES));
      const length = header.u32(8);
      const command = header.u32(12);
      if (length < HEADER_BYTES || length > HEADER_BYTES + this.maxBytes) throw new BrokenStream(command);
      if (this.rest.length < length) return;
      const body = this.rest.slice(HEADER_BYTES, length);
      this.rest = this.rest.subarray(length);
      const isKnown = header.u32(0) === MAGIC && header.u32(4) === PROTOCOL_VERSION;
      yield { command, flags: header.u32(16), body, isKnown };
    }
  }
}
