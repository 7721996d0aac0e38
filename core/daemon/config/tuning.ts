import { readFields } from './directive-fields.js';
import { TOTEM_DIRECTIVES } from '../../base/directives/totem.js';
import type { Origin, Report } from './errors.js';
import type { TotemTuning } from './model.js';
import type { ConfigStore } from './store.js';

/** Corosync's MINIMUM_TIMEOUT. */
const MIN_TIMER_MS = 30;
const MIN_HOLD_MS = 14;
const MIN_HOST_TIMEOUT_MS = 200;
/** The largest signed 32-bit number. */
const MAX_TIMER_MS = 2147483647;

/**
 * The node count for the token timeout. Corosync 3.1.7 counts a node without `nodeid` twice, and all nodes of a ring need the same
 * timeout.
 */
export function countForToken(store: ConfigStore, nodeCount: number): number {
  let count = nodeCount;
  for (let position = 0; position < nodeCount; position++) {
    if (!store.has(`nodelist.node.${position}.nodeid`)) count++;
  }
  return count;
}

/**
 * The ring's tuning: the file's values, completed by Corosync's defaults and formulas.
 * @param nodeCount the result of `countForToken`; the token timeout grows with it
 */
export function tuningOf(store: ConfigStore, nodeCount: number, file: Origin, report: Report): TotemTuning {
  const fail = (key: string, text: string): void => report.problem('totem', store.placeOf(`totem.${key}`, file), text);

  const { tokenCoefficientMs, ...set } = readFields(TOTEM_DIRECTIVES, store, 'totem');
  const tokenMs = set.tokenMs + Math.max(0, nodeCount - 2) * tokenCoefficientMs;
  const tokenRetransmitMs = set.tokenRetransmitMs || Math.trunc(tokenMs / (set.tokenRetransmitsBeforeLoss + 0.2));
  const holdMs = set.holdMs || Math.trunc(tokenRetransmitMs * 0.8 - 10);
  // Corosync computes this one in single precision.
  const consensusMs = set.consensusMs || Math.trunc(Math.fround(1.2 * tokenMs));

  const { hostTimeoutMs } = set;
  const detectsExits = hostTimeoutMs > 0 || !store.has('totem.host_timeout');
  if (hostTimeoutMs > 0 && hostTimeoutMs < MIN_HOST_TIMEOUT_MS) {
    const text = `${hostTimeoutMs} ms is shorter than normal delays on a busy network; set ${MIN_HOST_TIMEOUT_MS} or more, or remove it for Corosync's timeouts`;
    fail('host_timeout', text);
  }

  if (tokenMs < MIN_TIMER_MS || consensusMs > MAX_TIMER_MS) {
    const text = `the token timeout would be ${tokenMs} ms; set totem.token so that it is ${MIN_TIMER_MS} or more and 1.2 times it is at most ${MAX_TIMER_MS}`;
    fail('token', text);
  } else if (tokenRetransmitMs < MIN_TIMER_MS) {
    const text = `the token would be retransmitted after ${tokenRetransmitMs} ms, less than ${MIN_TIMER_MS}; raise totem.token or lower totem.token_retransmits_before_loss_const`;
    fail('token_retransmit', text);
  } else if (holdMs < MIN_HOLD_MS) {
    fail('hold', `the token would be held ${holdMs} ms, less than ${MIN_HOLD_MS}; raise totem.token_retransmit`);
  }
  // A consensus computed from a token that is too short is not a second error.
  if (consensusMs < set.joinMs && (tokenMs >= MIN_TIMER_MS || store.has('totem.consensus'))) {
    const text = `consensus (${consensusMs} ms) may not be shorter than join (${set.joinMs} ms); raise totem.consensus`;
    fail('consensus', text);
  }
  const tokenOnDemand = !store.has('totem.seqno_unchanged_const');
  return { ...set, tokenMs, tokenRetransmitMs, holdMs, consensusMs, detectsExits, tokenOnDemand };
}
