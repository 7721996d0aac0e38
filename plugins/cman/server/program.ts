import { PacketReader } from '../libcman/packet.js';

/** A client connected to cman. */
export class Program {
  readonly reader = new PacketReader();
  /** It has subscribed to events. */
  listens = false;
  /** It has subscribed to ring changes. */
  followsRing = false;
  /** The port that it is bound to. */
  port: number | undefined;

  /** `mayCommand` allows privileged commands. `mayListen` allows notifications, and sending to other clients. */
  constructor(
    readonly mayCommand: boolean,
    readonly mayListen: boolean,
    readonly write: (packet: Uint8Array) => void,
    /** For the log of administrative calls. */
    readonly caller = 'the daemon',
    /** Known only for a Chorale connection. */
    readonly pid?: number,
  ) {}
}
