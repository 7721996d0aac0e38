import type { Clock } from '../../base/clock.js';
import { durableStatusOf } from '../monitoring/overview/durable-views.js';
import type { ChoraleNode } from '../node/node.js';
import type { NumericType } from '../../services/cmap/protocol.js';
import { MAX_CONTINUOUS_GATHER } from '../../client/protocol/node-status.js';
import { ValueType, type StatisticsMap } from '../../services/cmap/index.js';
import type { RingStatistics } from '../../totem/srp/statistics.js';
import { COORDINATION_PROVIDER } from '../../host/contract/roles.js';

/** Each Corosync counter, and the ring statistics whose sum it is. */
const COUNTERS: Readonly<Record<string, readonly (keyof RingStatistics)[]>> = {
  orf_token_tx: ['tokensOriginated'],
  orf_token_rx: ['tokensReceived'],
  memb_merge_detect_tx: ['mergesSent'],
  memb_merge_detect_rx: ['mergesReceived'],
  memb_join_tx: ['joinsSent'],
  memb_join_rx: ['joinsReceived'],
  mcast_tx: ['messagesSent'],
  mcast_retx: ['retransmitted'],
  mcast_rx: ['messagesReceived'],
  memb_commit_token_tx: ['commitTokensSent'],
  memb_commit_token_rx: ['commitTokensReceived'],
  token_hold_cancel_tx: ['holdCancelsSent'],
  token_hold_cancel_rx: ['holdCancelsReceived'],
  operational_entered: ['operationalEntered'],
  operational_token_lost: ['operationalTokenLost'],
  gather_entered: ['gatherEntered'],
  gather_token_lost: ['gatherTokenLost'],
  commit_entered: ['commitEntered'],
  commit_token_lost: ['commitTokenLost'],
  recovery_entered: ['recoveryEntered'],
  recovery_token_lost: ['recoveryTokenLost'],
  consensus_timeouts: ['consensusTimeouts'],
  rx_msg_dropped: ['malformed', 'unexpected', 'noFrames', 'droppedAfterPause'],
};

const SEND_FAILURES = ['sendErrors', 'sendUnreachable', 'sendForbidden'];

const LEADER_COUNTERS = { changes: 'leaderChanges', repairs: 'repairs', ring_repairs: 'multicasts' } as const;

/** Publishes Corosync's `stats.srp.*` and `stats.pg.*`, and Chorale's own keys. The function returned resets the ring's counters. */
export function publishRingStatistics(statistics: StatisticsMap, node: ChoraleNode, clock: Clock): () => void {
  const { U8, U32, U64 } = ValueType;
  const ring = (): Readonly<RingStatistics> => node.ringCounters.ring;
  const supply = (name: string, read: () => number, type: NumericType = U32): void =>
    statistics.supplyNumber(`stats.${name}`, type, () => Math.round(read()));
  let base: Partial<RingStatistics> = {};
  for (const [name, counters] of Object.entries(COUNTERS))
    supply(`srp.${name}`, () => counters.reduce((sum, one) => sum + ring()[one] - (base[one] ?? 0), 0), U64);

  // A received token proves that sending works, so failures count from the last reading that saw a new token.
  let before = { tokens: 0, failures: 0 };
  supply('srp.continuous_sendmsg_failures', () => {
    const failures = SEND_FAILURES.reduce((sum, name) => sum + (node.ringCounters.transport[name] ?? 0), 0);
    if (ring().tokensReceived !== before.tokens) before = { tokens: ring().tokensReceived, failures };
    return failures - before.failures;
  });
  const sinceToken = (): number => (ring().lastTokenAt > 0 ? clock.now() - ring().lastTokenAt : 0);
  supply('srp.time_since_token_last_received', sinceToken, U64);
  supply('srp.continuous_gather', () => ring().continuousGather);
  supply('srp.firewall_enabled_or_nic_failure', () => Number(ring().continuousGather > MAX_CONTINUOUS_GATHER), U8);
  supply('srp.mtt_rx_token', () => ring().rotationMs);
  supply('srp.avg_token_workload', () => ring().workloadMs);
  supply('srp.avg_backlog_calc', () => ring().backlog);
  supply('pg.msg_queue_avail', () => node.ringCounters.available);
  supply('pg.msg_reserved', () => node.ringCounters.waiting);
  supply('sequencer.nodeid', () => ring().sequencer);
  supply('sequencer.changes', () => ring().sequencerChanges - (base.sequencerChanges ?? 0), U64);
  supply('sequencer.retries', () => ring().sequencerRetries - (base.sequencerRetries ?? 0), U64);
  const direct = () => {
    const service = node.host.provider(COORDINATION_PROVIDER);
    return service && durableStatusOf(service)?.direct;
  };
  supply('leader.nodeid', () => direct()?.leader ?? 0);
  for (const [name, counter] of Object.entries(LEADER_COUNTERS))
    supply(`leader.${name}`, () => direct()?.[counter] ?? 0, U64);
  supply('tuning.agreed', () => Number(node.tuning !== undefined));
  supply('tuning.window_size', () => node.window.windowSize);
  supply('tuning.max_messages', () => node.window.maxMessages);
  return () => (base = { ...ring() });
}
