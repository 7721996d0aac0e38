import { concat } from 'chorale/sdk/library';
import { Fields, numbers } from './fields.js';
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
  return concat([numbers(MAGIC, PROTOCOL_VERSION, HEADER_BYTES + body.length, command, flags), body]);
}

/** A reply: a status and the requested data. */
export function reply(command: number, status: number, body: Uint8Array = new Uint8Array(0)): Uint8Array {
  return packet((command | REPLY) >>> 0, concat([numbers(status), body]));
}

/** A notification for a listening client. */
export function eventPacket(reason: number, argument: number): Uint8Array {
  return packet(Command.EVENT, numbers(reason, argument));
}

/** A data message, as delivered to the client bound to its port. */
export function dataPacket(source: number, port: number, data: Uint8Array): Uint8Array {
  return packet((Command.DATA | REPLY) >>> 0, concat([numbers(source, port), data]));
}

/** The lists are the members, the nodes that have left, and those that have joined. */
export function confchgPacket(...lists: readonly (readonly number[])[]): Uint8Array {
  return packet(Command.CONFCHG, numbers(...lists.map(({ length }) => length), ...lists.flat()));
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
