/** Packet and byte counts of one kind, in one direction. */
export class Traffic {
  packets = 0;
  bytes = 0;

  add(packets: number, bytes: number): void {
    this.packets += packets;
    this.bytes += bytes;
  }
}

/** Encryption and compression statistics over all links. Recordings store these field names. */
export class Handling {
  /** Encrypted packets, and the bytes of overhead. */
  readonly sealed = new Traffic();
  readonly opened = new Traffic();
  /** Compressed messages, with their original (`whole`) and compressed (`carried`) bytes. */
  readonly compressed = { packets: 0, whole: 0, carried: 0 };
  readonly decompressed = { packets: 0, whole: 0, carried: 0 };
  /** Messages that compression did not shorten. */
  uncompressed = 0;
}

/** The traffic of a link to one host. Sent bytes are counted as on the wire, without IP headers. */
export class LinkTraffic {
  readonly sent = { data: new Traffic(), ping: new Traffic(), pong: new Traffic(), pmtu: new Traffic() };
  readonly received = { data: new Traffic(), ping: new Traffic(), pong: new Traffic(), pmtu: new Traffic() };
}
