/* The limits of wide groups; core/features/rings/README.md explains them. */

/** A node's senders wait while this much of what it has sent has not come back. */
export const SEND_WINDOW_BYTES = 2 << 20;
/** Between distant sites the limit is this rate times the backbone's rotation, up to the maximum. */
export const SEND_BYTES_PER_MS = 24 << 10;
export const MAX_SEND_WINDOW_BYTES = 6 << 20;
/** The window is smaller if less has come back within this time. */
export const SEND_WINDOW_MS = 2000;
/** The windows of all idle nodes together. A line of 2 Mbit/s carries that in about 7 s. */
export const INITIAL_WINDOWS_BYTES = 1280 << 10;
/** Joins, and the last messages of a program that has exited, may exceed the window up to this. */
export const RESERVE_BYTES = 8 << 20;
/** The memory of a batch beside its bytes. It counts towards the window. */
export const BATCH_COST = 256;
/** Satellites cannot be held back by that window. Beyond this backlog, one that sends is removed from its group. */
export const SATELLITE_BACKLOG_BYTES = 32 << 20;
/** The members of wide groups on one node, and on all satellites of one ring. */
export const MAX_NODE_PROCESSES = 1024;

/** Longer messages travel in pieces, so that they do not delay a ring's other traffic. */
export const PIECE_BYTES = 32 << 10;
/** The bytes that a node queues on its own ring at a time. */
export const RING_WINDOW_BYTES = 64 << 10;
/** That window grows up to this factor on a ring that carries it in one token visit. */
export const MAX_WINDOW_FACTOR = 8;
/** The bytes that all rings together queue on the backbone. They still arrive after a slow ring has asked for a pause. */
export const BACKBONE_WINDOW_BYTES = 20 << 20;

/** A gateway's log of the backbone's order. */
export const LOG_BYTES = 48 << 20;
/** A ring that is this far behind holds back all senders, until it has caught up half of it. */
export const SLOW_BYTES = 8 << 20;
/** A ring that delivers nothing for this long holds back nobody. It loses its position when the log is full. */
export const STALLED_MS = 30_000;
