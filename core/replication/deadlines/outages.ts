import type { ClockReading, OutageRecord } from './messages.proto.js';

/** The time before an epoch in which the service did not serve. */
export interface Outage {
  /** Infinity if no member has an earlier reading in the log. */
  readonly lengthMs: number;
  /** The earliest of the witnesses' wall clocks, in milliseconds since 1970. */
  readonly wallMs: number;
  /** The index of the epoch's first entry. */
  readonly epochIndex: number;
}

/** The lower of two measurements is not too high if one clock is wrong. */
const WITNESSES = 2;

/** Measures outages: each member's wall clock is compared with its own earlier reading, and with the service time between the two. */
export class Outages {
  /** It is replaced and never changed, so a snapshot can keep it. */
  record: OutageRecord = { epochIndex: 0, measured: true, readings: [], fresh: [] };

  epochBegan(epochIndex: number): void {
    this.record = { ...this.record, epochIndex, measured: false, fresh: [] };
  }

  /** Returns the outage, once in an epoch, when enough of its members have reported. */
  add(reading: ClockReading, members: readonly number[]): Outage | undefined {
    const { record } = this;
    const replaced = (list: ClockReading[]): ClockReading[] => [
      ...list.filter(({ node }) => node !== reading.node),
      reading,
    ];
    if (record.measured) {
      this.record = { ...record, readings: replaced(record.readings) };
      return undefined;
    }
    const fresh = replaced(record.fresh);
    const known = record.readings.filter(({ node }) => members.includes(node));
    const lengths = known.flatMap((before) =>
      fresh
        .filter(({ node }) => node === before.node)
        .map(({ wall, time }) => wall - before.wall - (time - before.time)),
    );
    if (fresh.length < Math.min(WITNESSES, members.length) || lengths.length < Math.min(WITNESSES, known.length)) {
      this.record = { ...record, fresh };
      return undefined;
    }
    this.record = { ...record, measured: true, readings: fresh, fresh: [] };
    const wallMs = Math.min(...fresh.map(({ wall, time }) => wall + reading.time - time));
    return { lengthMs: Math.min(...lengths), wallMs, epochIndex: record.epochIndex };
  }
}
