/** The only version of the format. */
const VERSION = 1;
const HEADER_BYTES = 6;
export const DATA_HEADER_BYTES = 14;
export const PING_BYTES = 26;
const PMTUD_HEADER_BYTES = 9;
export const PROBE_BYTES = 23;
/** A flag in the type of the relay's packets: the header's last two bytes, which Kronosnet leaves zero, name the final receiver. */
const TARGETED = 0x40;
/** Ends the opaque time in the PING of a node that has the relay. No count of nanoseconds, which Kronosnet has there, looks like it. */
const RELAY_OFFER = 0xc452_4cc4;
/** Maximum links per host. */
export const MAX_LINKS = 8;
export const MAX_FRAGMENTS = 254;

/** PROBE and PROBE_REPLY are the relay's, and unknown to Kronosnet. */
export const PacketType = {
  DATA: 0x00,
  PING: 0x81,
  PONG: 0x82,
  PMTUD: 0x83,
  PMTUD_REPLY: 0x84,
  PROBE: 0xb1,
  PROBE_REPLY: 0xb2,
} as const;
export type PacketType = (typeof PacketType)[keyof typeof PacketType];

/** The shortest packet of each type. */
const MIN_BYTES: Readonly<Record<number, number>> = {
  [PacketType.DATA]: DATA_HEADER_BYTES,
  [PacketType.PING]: PING_BYTES,
  [PacketType.PONG]: PING_BYTES,
  [PacketType.PMTUD]: PMTUD_HEADER_BYTES,
  [PacketType.PMTUD_REPLY]: PMTUD_HEADER_BYTES,
  [TARGETED | PacketType.DATA]: DATA_HEADER_BYTES,
  [TARGETED | PacketType.PONG]: PING_BYTES,
  [TARGETED | PacketType.PMTUD_REPLY]: PMTUD_HEADER_BYTES,
  [TARGETED | PacketType.PROBE]: PROBE_BYTES,
  [TARGETED | PacketType.PROBE_REPLY]: PROBE_BYTES,
};

/**
 * A decrypted Kronosnet packet. One object parses all packets, so that parsing allocates nothing. Numbers are big-endian, except for
 * the size in a PMTUD, which is echoed as its sender wrote it.
 */
export class KnetPacket {
  type: PacketType = PacketType.DATA;
  /** The sender. */
  host = 0;
  /** The final receiver of one of the relay's packets; 0 in all others. */
  target = 0;
  /** DATA: the message's sequence number. PING and PONG: that of the last message from the PING's sender. */
  seq = 0;
  /** DATA: the compression method of the whole message; 0: none. */
  compression = 0;
  fragments = 1;
  /** From 1. */
  fragment = 1;
  /** The link number in control packets. */
  link = 0;
  /** PING and PONG: a periodic heartbeat, not one triggered by the message count. */
  timed = false;

  /** Parses `length` bytes at `offset`. Returns false for a malformed packet, whose fields must not be used. */
  read(view: DataView, offset: number, length: number): boolean {
    if (length < HEADER_BYTES + 1 || view.getUint8(offset) !== VERSION) return false;
    const type = view.getUint8(offset + 1);
    const minBytes = MIN_BYTES[type];
    if (minBytes === undefined || length < minBytes) return false;
    this.type = (type & ~TARGETED) as PacketType;
    this.target = type === this.type ? 0 : view.getUint16(offset + 4);
    this.host = view.getUint16(offset + 2);
    return this.type === PacketType.DATA ? this.readData(view, offset) : this.readControl(view, offset);
  }

  private readData(view: DataView, offset: number): boolean {
    this.seq = view.getUint16(offset + 6);
    this.compression = view.getUint8(offset + 8);
    this.fragments = view.getUint8(offset + 11);
    // An unfragmented message has the fragment number 0.
    this.fragment = view.getUint8(offset + 12) || (this.fragments === 1 ? 1 : 0);
    const isTotem = view.getInt8(offset + 13) === 0;
    return isTotem && this.fragments <= MAX_FRAGMENTS && this.fragment >= 1 && this.fragment <= this.fragments;
  }

  private readControl(view: DataView, offset: number): boolean {
    this.link = view.getUint8(offset + 6);
    if (this.type === PacketType.PING || this.type === PacketType.PONG) {
      this.seq = view.getUint16(offset + 23);
      this.timed = view.getUint8(offset + 25) === 1;
    }
    return this.link < MAX_LINKS;
  }
}

/** The header of a message or fragment. */
export interface DataHeader {
  readonly host: number;
  readonly seq: number;
  readonly compression: number;
  readonly toAll: boolean;
  readonly fragments: number;
  /** From 1. */
  readonly fragment: number;
}

/** Writes DATA_HEADER_BYTES; the payload follows. */
export function writeDataHeader(view: DataView, offset: number, header: DataHeader): void {
  writeHeader(view, offset, PacketType.DATA, header.host);
  view.setUint16(offset + 6, header.seq);
  view.setUint8(offset + 8, header.compression);
  view.setUint8(offset + 9, 0);
  view.setUint8(offset + 10, header.toAll ? 1 : 0);
  view.setUint8(offset + 11, header.fragments);
  view.setUint8(offset + 12, header.fragments === 1 ? 0 : header.fragment);
  view.setInt8(offset + 13, 0);
}

/** Writes a PING of PING_BYTES. The PONG echoes `sentAt`, which is opaque to the peer. */
export function writePing(
  view: DataView,
  offset: number,
  ping: {
    readonly host: number;
    readonly link: number;
    readonly sentAt: number;
    readonly seq: number;
    readonly timed: boolean;
    readonly offersRelay?: boolean;
  },
): void {
  writeHeader(view, offset, PacketType.PING, ping.host);
  view.setUint8(offset + 6, ping.link);
  view.setFloat64(offset + 7, ping.sentAt);
  view.setUint32(offset + 15, 0);
  view.setUint32(offset + 19, ping.offersRelay === true ? RELAY_OFFER : 0);
  view.setUint16(offset + 23, ping.seq);
  view.setUint8(offset + 25, ping.timed ? 1 : 0);
}

/** Writes the header of a PMTUD, which padding follows. `size` is that of the whole IP packet, and is echoed unchanged. */
export function writePmtud(
  view: DataView,
  offset: number,
  pmtud: { readonly host: number; readonly link: number; readonly size: number },
): void {
  writeHeader(view, offset, PacketType.PMTUD, pmtud.host);
  view.setUint8(offset + 6, pmtud.link);
  view.setUint16(offset + 7, pmtud.size);
}

/** The send time of the PING that this PONG answers. */
export function sentAtOf(view: DataView, offset: number): number {
  return view.getFloat64(offset + 7);
}

/** Turns a PING or a PMTUD into the reply of `host`, in place. Returns its length, which never exceeds the request's. */
export function answerInPlace(view: DataView, offset: number, host: number): number {
  const isPing = view.getUint8(offset + 1) === PacketType.PING;
  view.setUint8(offset + 1, isPing ? PacketType.PONG : PacketType.PMTUD_REPLY);
  view.setUint16(offset + 2, host);
  return isPing ? PING_BYTES : PMTUD_HEADER_BYTES;
}

/** Whether the sender of this PING has the relay. */
export function offersRelay(view: DataView, offset: number): boolean {
  return view.getUint32(offset + 19) === RELAY_OFFER;
}

/** Adds this node's offer to a PING that has one, for the PONG. A host that has just started need not wait for this node's next PING. */
export function returnOffer(view: DataView, offset: number): void {
  view.setUint32(offset + 15, RELAY_OFFER);
}

/** Whether the sender of this PONG has called `returnOffer`. */
export function returnsOffer(view: DataView, offset: number): boolean {
  return view.getUint32(offset + 15) === RELAY_OFFER;
}

/** Makes a packet one that a relay forwards to `target`. Its size does not change. */
export function setTarget(view: DataView, offset: number, target: number): void {
  view.setUint8(offset + 1, view.getUint8(offset + 1) | TARGETED);
  view.setUint16(offset + 4, target);
}

/** The test of one path in one direction. The reply repeats it, and may take any path. */
export interface Probe {
  /** The first host on the path, and the link to it. */
  readonly hop: number;
  readonly link: number;
  readonly sentAt: number;
  /** As in a PING. */
  readonly seq: number;
  /** The payload bytes per packet on the second hop, which the relay fills in. */
  readonly payload: number;
  /** The sender's previous probe got no reply. */
  readonly isSearching: boolean;
  /** The sender's messages to the receiver go through a relay. */
  readonly isRelayed: boolean;
}

export function writeProbe(
  view: DataView,
  offset: number,
  type: PacketType,
  host: number,
  target: number,
  probe: Probe,
): void {
  writeHeader(view, offset, type, host);
  setTarget(view, offset, target);
  view.setUint8(offset + 6, probe.link);
  view.setFloat64(offset + 7, probe.sentAt);
  view.setUint16(offset + 15, probe.hop);
  view.setUint16(offset + 17, probe.seq);
  setProbePayload(view, offset, probe.payload);
  view.setUint8(offset + 21, probe.isSearching ? 1 : 0);
  view.setUint8(offset + 22, probe.isRelayed ? 1 : 0);
}

export function setProbePayload(view: DataView, offset: number, payload: number): void {
  view.setUint16(offset + 19, payload);
}

export function readProbe(view: DataView, offset: number): Probe {
  return {
    link: view.getUint8(offset + 6),
    sentAt: sentAtOf(view, offset),
    hop: view.getUint16(offset + 15),
    seq: view.getUint16(offset + 17),
    payload: view.getUint16(offset + 19),
    isSearching: view.getUint8(offset + 21) === 1,
    isRelayed: view.getUint8(offset + 22) === 1,
  };
}

function writeHeader(view: DataView, offset: number, type: PacketType, host: number): void {
  view.setUint8(offset, VERSION);
  view.setUint8(offset + 1, type);
  view.setUint16(offset + 2, host);
  view.setUint16(offset + 4, 0);
}
