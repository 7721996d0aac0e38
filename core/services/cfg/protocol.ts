import type { MessageView } from '../../base/message-view.js';
import { ringMessage } from '../../client/protocol/packet.js';

/** The functions of cfg's messages on the ring. */
export const RingFn = { RING_RE_ENABLE: 0, KILL_NODE: 1, SHUTDOWN: 2, RELOAD: 3, CRYPTO_RECONFIGURE: 4 } as const;

/** Sizes of the messages, their header included. */
export const Size = { SOURCE: 32, KILL_NODE: 288, SHUTDOWN: 16, CRYPTO_RECONFIGURE: 24 } as const;

/** The size of the reason field in KILL NODE. */
export const REASON_BYTES = 256;

const encoder = new TextEncoder();

/** Body of KILL NODE. A long reason is truncated; its length includes the terminating zero byte, as in Corosync. */
export function killNodeBody(nodeId: number, reason: string): Uint8Array {
  const bytes = encoder.encode(reason).subarray(0, REASON_BYTES - 2);
  return ringMessage(Size.KILL_NODE)
    .u32(16, nodeId)
    .u8(24, bytes.length + 1)
    .put(32, bytes).body;
}

/** Body of SHUTDOWN: nothing but the header. */
export function shutdownBody(): Uint8Array {
  return ringMessage(Size.SHUTDOWN).body;
}

/** The sender's progress in a key rotation, in CRYPTO RECONFIGURE. NONE is Chorale's own. */
export const KeyPhase = { NONE: 0, LOADED: 1, USED: 2 } as const;
export type KeyPhase = (typeof KeyPhase)[keyof typeof KeyPhase];

/** Chorale's extension of CRYPTO RECONFIGURE. A key id is 16 hexadecimal digits. */
export interface KeyReport {
  readonly wanted: string;
  readonly sending: string;
}

const KEY_REPORT_SIZE = 40;

/** Body of CRYPTO RECONFIGURE. Corosync reads the phase alone. */
export function keyPhaseBody(phase: KeyPhase, { wanted, sending }: KeyReport): Uint8Array {
  return ringMessage(KEY_REPORT_SIZE)
    .u32(16, phase)
    .u64(24, BigInt(`0x${wanted}`))
    .u64(32, BigInt(`0x${sending}`)).body;
}

/** The report in a CRYPTO RECONFIGURE, if it has one. */
export function keyReportOf(message: MessageView): KeyReport | undefined {
  if (message.length < KEY_REPORT_SIZE) return undefined;
  const keyAt = (at: number): string => message.u64(at).toString(16).padStart(16, '0');
  return { wanted: keyAt(24), sending: keyAt(32) };
}

/** Body of RELOAD: it identifies the requester, so that the sending node can answer its client. */
export function reloadBody(nodeId: number, connection: number): Uint8Array {
  return ringMessage(Size.SOURCE).u32(16, nodeId).u64(24, connection).body;
}
