/**
 * Releases up to 0.5.0 send and store some facts only as sentences. This file gives them today's codes, and is the only one that may
 * decide by the words of Chorale's messages. Those releases do not change, so a new condition or refusal needs nothing here.
 */
import { SEVERITIES, type Condition, type ConditionSeverity } from '../base/conditions.js';
import type { RefusalCode } from './refusals.js';

type Patterns = Readonly<Record<string, RegExp>>;

/** The warnings of services and of several rings. The first match counts. */
export const RELEASED_WARNINGS: Readonly<Record<ConditionSeverity, Patterns>> = {
  critical: {
    'workload-down': / is wanted, but running nowhere: /,
    'service-id-shared': /^service \S+ has id \d+ on node \d+, like /,
    'service-id-differs': /^service \S+ has id \d+ on node \d+, but /,
    'durable-awaits-absent-node': /^service \S+ is unavailable: .* lose any later changes, run /,
    'durable-states-conflict':
      /^service \S+ is unavailable: .*(of different clusters|of another cluster|has diverged|is being repaired)/,
    'durable-unavailable': /^service \S+ is unavailable: /,
    'durable-diverged': /^service \S+ has diverged on /,
    'durable-states-differ': /^service \S+ has diverged, since /,
    'durable-replay-differs': /^service \S+ may have diverged, /,
    'durable-refuses-changes': /^service \S+ refuses changes: /,
    'partitions-unprotected': /^two partitions can be active at once /,
    'defined-version-missing': /^the state of service \S+ needs version /,
    'defined-migration-failed': /^the migration of service /,
    'rings-majority-lost': /^this side lacks the majority /,
    'rings-sections-differ': /^the ring sections differ /,
    'amf-starts-nothing': /^AMF starts nothing /,
    'amf-component-failed': /^AMF cannot start or stop /,
    'amf-leftover-active': / may still be active on .*: stop it by hand/,
    'fence-stuck': /^fencing of \S+ is stuck /,
    'fence-pending': /^\S+ is not fenced yet, /,
    'fence-victim-on-ring': /^\S+ is fenced but still on the ring/,
    'fence-unfencing-failed': /^this node cannot unfence /,
    'fence-watchdog-failed': /^this node cannot arm /,
    'fence-watchdog-expiring': /^this node no longer feeds /,
    'rgmanager-starts-nothing': /^this node starts no service, /,
    'rgmanager-awaits-node': /^the services of .* wait until it /,
    'rgmanager-leftover-active': / may still run .*, which the configuration no longer has/,
    'rgmanager-stop-failed': /^\S+ has failed to stop on /,
  },
  warning: {
    'service-state-unused': /^service \S+ does not use the state /,
    'service-not-ready': /^service \S+ is not ready: /,
    'monitoring-hook-failed': /^a monitoring hook of service /,
    'config-behind': /^this node has an old configuration, /,
    'cpg-senders-held': /^the senders of group /,
    'cpg-reader-behind': /^the messages of group /,
    'durable-upgrade-unfinished': /^service \S+ can lose changes /,
    'durable-state-damaged': /^the stored state of service /,
    'durable-disk-failing': /^the disk of service /,
    'durable-member-not-counting': /^a member does not count /,
    'durable-disk-nearly-full': /^the state of service \S+ nearly fills /,
    'limit-differs': / applies: set the same value on all nodes$/,
    'defined-code-outdated': /^this node runs version \d+, and the state /,
    'defined-timer-handler-missing': /^version \d+ lacks the handler /,
    'defined-timers-retried': /^\d.* will be tried again, such as /,
    'defined-timers-failed': /^\d.* failed, such as one of /,
    'defined-handler-incident': /^on node \d+, /,
    'deployment-not-running': /^the deployed service /,
    'deployment-not-deleted': /^service \S+ was removed, but /,
    'rings-none-found': /^no other ring has been found/,
    'rings-no-address': /^this node has no address in rings/,
    'rings-unreachable': /^ring .* cannot be reached: /,
    'rings-off-backbone': /^ring .* replies but is not on /,
    'rings-gateway-absent': /^gateway .* of this ring is not on /,
    'rings-path-relayed': /^the backbone relays /,
    'rings-line-broken': /^the line between ring /,
    'rings-stalled': /^wide messages have not moved /,
    'rings-slow': /^ring .* is slow, /,
    'rings-without-vote': /^ring .* has no vote /,
    'rings-node-excluded': /^node \d+ takes no part in wide /,
    'rings-peer-refused': /^node .* of ring ".*" (is refused|refuses this node): /,
    'rings-wide-list-pending': /^this node's rings.wide /,
    'rings-wide-list-differs': /^ring .* has another list /,
    'rings-vote-withheld': /^this part of the ring is quorate /,
    'rings-seed-unresolved': /^the seed \S+ has no IPv/,
    'rings-gateway-failed': /^this node cannot be a gateway/,
    'rings-gateway-cannot-join': /^this gateway cannot join /,
    'amf-change-not-stored': /^a change of AMF is not stored/,
    'amf-crash-loop': /^crash loop of /,
    'amf-proxy-missing': /^AMF has no proxy /,
    'amf-passwords-recorded': /^the flight recording has the passwords /,
    'fence-watchdog-unused': /^the watchdog is not used, /,
    'fence-device-failing': /^fence device .* fails: /,
    'fence-misconfigured': /^fencing is misconfigured: /,
    'fence-method-missing': /^no fence method for /,
    'fence-service-missing': /^not in the fence domain: /,
    'fence-beside-fenced': /^the original fenced runs /,
    'fence-beside-pacemaker': /^Pacemaker's fencer runs /,
    'rgmanager-without-fencing': /^the services of a failed node will not move/,
    'rgmanager-config-invalid': /^configuration \d+ of .* is invalid: /,
    'rgmanager-config-differs': /^configuration \d+ of .* is not in effect /,
    'rgmanager-node-ineligible': /^(node )?\S+ cannot run .*, because /,
  },
  info: {
    'service-catching-up': /^service \S+ is catching up /,
    'node-draining': /^node \d+ is being drained/,
    'node-drained': /^node \d+ is drained: /,
    'node-stopping': /^node \d+ is stopping: /,
    'limit-awaits-upgrade': / has a release after 0\.4\.0$/,
    'rgmanager-locked': /^services are locked, /,
  },
};

function codeIn<Code extends string>(
  patterns: Readonly<Partial<Record<Code, RegExp>>>,
  text: string,
): Code | undefined {
  return (Object.keys(patterns) as Code[]).find((code) => patterns[code]!.test(text));
}

/** @internal The condition of a warning that has come without a code. */
export function releasedCondition(text: string): Condition {
  for (const severity of SEVERITIES) {
    const code = codeIn(RELEASED_WARNINGS[severity], text);
    if (code !== undefined) return { code, severity, text };
  }
  return { code: 'plugin-warning', severity: 'warning', text };
}

/** The code of a durable service that is unavailable for this cause. */
export function releasedUnavailability(cause: string): string {
  return releasedCondition(`service any is unavailable: ${cause}`).code;
}

const RELEASED_REFUSALS: Readonly<Partial<Record<RefusalCode, RegExp>>> = {
  'change-reverted': /^the push was rolled back, /,
  'change-unconfirmed': /^the result of the push is not known yet:/,
  'config-outdated': /the cluster has moved on to /,
  // An early daemon takes a request that it does not know for a removal.
  'request-unknown': /no node undefined/,
};

/** The code of a refusal that has come without one. */
export function releasedRefusal(text: string): RefusalCode {
  return codeIn(RELEASED_REFUSALS, text) ?? 'request-failed';
}

/** Whether NOT_SUPPORTED is due to a node of 0.4.0, which lacks a numbered operation of the protocol, and not to a service's code. */
export function lacksProtocolOperation(message: string): boolean {
  return /^(the node does not know |a node lacked )?operation \d/.test(message);
}

/** The operation that a logged NOT_SUPPORTED names, or 0. All releases must record the same bytes, so it has no other field. */
export function recordedOperation(message: string): number {
  return Number(/not know operation (\d+)/.exec(message)?.[1] ?? 0);
}

/** Whether a job's attempt ended without a word from its worker. All releases must decide alike, and keep only this text. */
export function isWorkerFailure(error: string): boolean {
  return /^the worker (\(|did not finish)/.test(error);
}

/** @internal Whether a released resource manager has given a failure as the reason for a service's state. */
export function isReleasedFailure(reason: string): boolean {
  return reason.includes('has failed');
}
