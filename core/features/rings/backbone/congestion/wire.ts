/**
 * The packets of the backbone's congestion control; all fields are little-endian.
 *
 * A data packet is a Totem MCAST, with values in two fields that Totem never reads:
 *
 * | offset | type | field                                                                                  |
 * | ------ | ---- | -------------------------------------------------------------------------------------- |
 * | 21     | u32  | packet number; a retransmission gets a new one                                         |
 * | 37     | u16  | the gateway that has sent this packet; 0 if it expects no acknowledgement              |
 * | 39     | u8   | the sites that get the frame through the receiver, its own first; 0: only the receiver |
 *
 * The other packets begin with Totem's header and, at 13, the low 32 bits of the ring sequence:
 *
 * | type    | offset | type     | field                                                       |
 * | ------- | ------ | -------- | ----------------------------------------------------------- |
 * | ACK     | 17     | f64      | the receiver's clock at the arrival of the last packet      |
 * |         | 25+6i  | u32, u16 | first number and length of each range, in order of arrival  |
 * | BACKLOG | 17     | f32      | the rate of the stream that a relay's frames wait for, 1/ms |
 * |         | 21     | f32      | their waiting time in ms                                    |
 */
export const PacketType = { ACK: 0x40, BACKLOG: 0x41 } as const;

export const Data = { NUMBER: 21, SENDER: 37, SITES: 39 } as const;
export const RING_SEQ = 13;
export const Ack = { ARRIVED_AT: 17, RANGES: 25, RANGE_BYTES: 6 } as const;
export const BacklogReport = { RATE: 17, QUEUE_MS: 21, BYTES: 25 } as const;

/** A receiver acknowledges a packet within this time. */
export const ACK_DELAY_MS = 10;
