import type { FailoverTimes } from '../status.js';

const secondsOf = (ms: number): string => `${ms < 2000 ? Math.round(ms / 100) / 10 : Math.round(ms / 1000)} s`;

/** Tells the operator how long a failover takes, and how to shorten it. */
export function failoverText({ silenceMs, postFailDelayMs, leaseMs, raceMs }: FailoverTimes): string {
  const push = 'and run "chorale config push"';
  if (silenceMs === undefined)
    return `A failover waits for an operator, because post_fail_delay is -1. To change that, delete the setting, ${push}.`;
  const race = raceMs > 0 ? ` (${secondsOf(silenceMs + raceMs)} for one of the two nodes)` : '';
  let remedy = `lower totem.${leaseMs > 0 ? 'host_timeout' : 'token'}`;
  if (postFailDelayMs) remedy = 'lower fencing.post_fail_delay';
  else if (postFailDelayMs === undefined && leaseMs > 0)
    remedy = `write "post_fail_delay: SECONDS" into the section "fencing" (0 gives ${secondsOf(leaseMs)})`;
  return [
    `A failover from a silent node takes about ${secondsOf(silenceMs)}${race}, plus the time of the device and of the application's start.`,
    `To shorten it, ${remedy}, ${push}.`,
    'A node is then fenced for a shorter pause too.',
  ].join('\n');
}
