import type { MessageView } from '../../../base/message-view.js';
import type { Writer } from '../../../base/writer.js';

/*
 * Programs on a satellite use the parent's services as if they were local. Their requests, responses and events cross the link in
 * TUNNEL entries: u32 stream, u8 operation, bytes.
 */

export const TunnelOp = {
  /** To the parent: u32 pid, uid and gid, then the service's name. A zero byte and the JSON of the client's grant may follow. */
  OPEN: 1,
  /** To the parent: a request. */
  REQUEST: 2,
  /** In both directions: the stream is closed. To the satellite it carries an i32 cs_error and a readable reason. */
  END: 3,
  /** To the satellite: a response or an event. */
  RESPONSE: 4,
  EVENT: 5,
  /** To the satellite: u32 number of the stream's request bytes that the parent has handled. */
  HANDLED: 6,
  /** To the parent: the JSON of the client's grant, which a reload has extended. */
  GRANT: 7,
  /** To the parent: the satellite is about to stop, and waits for the stream's END. */
  LEAVING: 12,
  /**
   * As OPEN, for a service that the parent has announced. OPEN reaches only the implied and the defined services, because any other
   * engine would misread the requests of a client that has taken it for a defined one.
   */
  OPEN_ANNOUNCED: 13,
  /** To the satellite: the stream can no longer move to another parent. It precedes the reply of the call that causes it. */
  PINNED: 14,
} as const;
export type TunnelOp = (typeof TunnelOp)[keyof typeof TunnelOp];

export interface TunnelEntry {
  readonly stream: number;
  readonly op: TunnelOp;
  readonly bytes: Uint8Array;
}

/** The parent's engine gives the link entries of this weight, and then waits until the server has sent some. */
export const TUNNEL_WINDOW = 256 << 10;

/** The memory that a queued entry takes. */
export function weightOf({ bytes }: TunnelEntry): number {
  return bytes.length + 256;
}

export function writeTunnel(body: Writer, { stream, op, bytes }: TunnelEntry): void {
  body.u32(stream).u8(op).put(bytes);
}

export function readTunnel(body: MessageView): TunnelEntry {
  return { stream: body.u32(0), op: body.u8(4) as TunnelOp, bytes: body.copy(5, body.length - 5) };
}
