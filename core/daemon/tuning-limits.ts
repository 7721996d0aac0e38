import type { ClusterConfig } from './config/model.js';
import type { TuningLimits } from '../base/ring.js';
import { framePoolOf } from '../totem/net/frame-pool.js';
import type { Transport } from '../totem/net/transport.js';

/** A larger window gains nothing on small rings; on large ones each member needs its share (core/totem/performance.md). */
const MAX_SMALL_RING_WINDOW = 160;
const WINDOW_PER_PEER = 80;
/** The kernel's maximum overhead per frame, in the unit of the reported socket buffer size. */
const FRAME_OVERHEAD = 640;
/** Rotations that can queue in a receive buffer: a member that has not read one stops the token in the next. */
const ROTATIONS_BUFFERED = 2;
/** One rotation may use 1/16 of the frame memory: frames are kept for two more rotations, and others wait to be sent. */
const MEMORY_SHARE = 16;

/**
 * The limits that this node offers in window negotiation, chosen so that neither its receive buffer nor its frame memory overflows.
 * Explicitly configured values are not exceeded.
 */
export function tuningLimitsOf(
  { totem, nodes, entries }: ClusterConfig,
  { receiveBuffer = 0 }: Pick<Transport, 'receiveBuffer'>,
): TuningLimits {
  const isSet = (name: string): boolean => entries.some(({ path }) => path === `totem.${name}`);
  const { windowSize, maxMessages, netMtu } = totem;
  const buffered = Math.floor(receiveBuffer / (ROTATIONS_BUFFERED * (netMtu + FRAME_OVERHEAD)));
  const pool = framePoolOf(totem, netMtu);
  const slots = netMtu <= pool.slotBytes ? pool.slots : pool.largeSlots;
  const useful = Math.max(MAX_SMALL_RING_WINDOW, WINDOW_PER_PEER * (nodes.length - 1));
  const limit = Math.max(windowSize, Math.min(useful, buffered, Math.floor(slots / MEMORY_SHARE)));
  const maxWindow = isSet('window_size') ? windowSize : limit;
  return {
    windowLeast: windowSize,
    windowMost: maxWindow,
    maxMessagesMost: isSet('max_messages') ? maxMessages : maxWindow,
  };
}
