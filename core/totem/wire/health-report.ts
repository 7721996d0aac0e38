import { senderOf } from './header.js';
import { encodeHoldCancel, HOLD_CANCEL_BYTES } from './membership.js';

/** Whether a node's ring does without the nodes outside it. `blocked`: it is quorate, but a durable service cannot commit. */
const STATES = ['inquorate', 'blocked', 'recovering', 'serving'] as const;
export type ServingState = (typeof STATES)[number];

/** The quality of the path from one node to the sender of a report. */
export interface Reception {
  readonly nodeId: number;
  readonly isMember: boolean;
  /** The share of that node's reports that were lost. */
  readonly loss: number;
  /** The time since its last report, and the time for which its reports had arrived regularly until then. */
  readonly silentMs: number;
  readonly steadyMs: number;
  /** The `sentAt` of its last report. */
  readonly echo: number;
  /** The node that relays the sender's packets to it; 0: none. Node ids have 16 bits on knet. */
  readonly via: number;
}

/**
 * A node's view of its own health and of its paths, like an RTCP receiver report (core/totem/net/wire-formats.md). It follows a HOLD
 * CANCEL for ring 0.0, which Corosync ignores.
 */
export interface HealthReport {
  readonly from: number;
  /** Counts the sender's multicast reports from 1; 0 in an answer to a waiting node. */
  readonly seq: number;
  /** The sender's clock, modulo 2^32. */
  readonly sentAt: number;
  readonly sinceExpiryMs: number;
  /** The rest of the sender's wait; 0: it does not wait. */
  readonly waitMs: number;
  /** The sender suspects a fault, and asks all nodes to report. */
  readonly asks: boolean;
  readonly state: ServingState;
  /** The share of the time in which the sender did not run. */
  readonly stalled: number;
  readonly receptions: readonly Reception[];
}

const MAGIC = 0x484c5431;
const FIXED_WORDS = 7;
const RECEPTION_WORDS = 5;
const MAX_WORD = 0xffffffff;

export const reportBytes = (receptions: number): number =>
  HOLD_CANCEL_BYTES + 4 * (FIXED_WORDS + RECEPTION_WORDS * receptions);

const percent = (share: number): number => Math.round(100 * share);
const shareOf = (word: number): number => Math.min(1, (word & 0xff) / 100);

export function encodeReport(view: DataView, offset: number, report: HealthReport, littleEndian: boolean): void {
  const { from, seq, sentAt, sinceExpiryMs, waitMs, receptions } = report;
  encodeHoldCancel(view, offset, { sender: from, target: 0, ringId: { representative: 0, seq: 0 } }, littleEndian);
  const flags = percent(report.stalled) | (Number(report.asks) << 8) | (STATES.indexOf(report.state) << 9);
  const words = [MAGIC, seq, sentAt, sinceExpiryMs, waitMs, flags, receptions.length];
  for (const { nodeId, loss, isMember, silentMs, steadyMs, echo, via } of receptions) {
    words.push(nodeId, percent(loss) | (Number(isMember) << 8) | (via << 16), silentMs, steadyMs, echo);
  }
  words.forEach((word, i) =>
    view.setUint32(offset + HOLD_CANCEL_BYTES + 4 * i, Math.min(word, MAX_WORD), littleEndian),
  );
}

/** Undefined if the HOLD CANCEL has no complete report. */
export function decodeReport(
  view: DataView,
  offset: number,
  length: number,
  littleEndian: boolean,
): HealthReport | undefined {
  const word = (index: number): number => view.getUint32(offset + HOLD_CANCEL_BYTES + 4 * index, littleEndian);
  if (length < reportBytes(0) || word(0) !== MAGIC || length < reportBytes(word(6))) return undefined;
  const receptionAt = (at: number): Reception => ({
    nodeId: word(at),
    loss: shareOf(word(at + 1)),
    isMember: (word(at + 1) & 0x100) !== 0,
    silentMs: word(at + 2),
    steadyMs: word(at + 3),
    echo: word(at + 4),
    via: word(at + 1) >>> 16,
  });
  return {
    from: senderOf(view, offset, littleEndian),
    seq: word(1),
    sentAt: word(2),
    sinceExpiryMs: word(3),
    waitMs: word(4),
    stalled: shareOf(word(5)),
    asks: (word(5) & 0x100) !== 0,
    state: STATES[(word(5) >> 9) & 3]!,
    receptions: Array.from({ length: word(6) }, (_, i) => receptionAt(FIXED_WORDS + RECEPTION_WORDS * i)),
  };
}
