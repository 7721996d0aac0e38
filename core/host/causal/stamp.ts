import { viewOf } from '../../base/bytes.js';
import { MalformedMessage } from '../../base/message-view.js';

/** A committed entry of a durable service's log. */
export interface LogPosition {
  readonly epoch: number;
  readonly index: number;
}

/** By the key of a log. */
export type LogPositions = ReadonlyMap<number, LogPosition>;

/** A vector timestamp: what a node had seen when it sent something. */
export interface Stamp {
  /** The ring's frame with the last message. */
  readonly frame: number;
  readonly logs: LogPositions;
}

/** The key as an i32, and the epoch and the index as doubles, all little-endian. */
const POSITION_BYTES = 20;

export function isBeyond(position: LogPosition, other: LogPosition | undefined): boolean {
  return other === undefined || (position.epoch - other.epoch || position.index - other.index) > 0;
}

/** Frame numbers wrap around. */
export function isLaterFrame(frame: number, other: number): boolean {
  return ((frame - other) | 0) > 0;
}

export function merged(positions: LogPositions, more: LogPositions): LogPositions {
  const all = new Map(positions);
  for (const [key, position] of more) if (isBeyond(position, all.get(key))) all.set(key, position);
  return all;
}

export function bytesOfPositions(count: number): number {
  return count * POSITION_BYTES;
}

export function encodePositions(positions: readonly (readonly [number, LogPosition])[]): Uint8Array {
  const bytes = new Uint8Array(bytesOfPositions(positions.length));
  const view = viewOf(bytes);
  positions.forEach(([key, { epoch, index }], at) => {
    view.setInt32(at * POSITION_BYTES, key, true);
    view.setFloat64(at * POSITION_BYTES + 4, epoch, true);
    view.setFloat64(at * POSITION_BYTES + 12, index, true);
  });
  return bytes;
}

export function decodePositions(bytes: Uint8Array): LogPositions {
  if (bytes.length % POSITION_BYTES !== 0) throw new MalformedMessage('a stamp with a part of a position');
  const view = viewOf(bytes);
  const positions = new Map<number, LogPosition>();
  for (let at = 0; at < bytes.length; at += POSITION_BYTES) {
    const [epoch, index] = [view.getFloat64(at + 4, true), view.getFloat64(at + 12, true)];
    if (!Number.isSafeInteger(epoch) || !Number.isSafeInteger(index) || index < 0)
      throw new MalformedMessage('a stamp with an invalid position');
    positions.set(view.getInt32(at, true), { epoch, index });
  }
  return positions;
}
