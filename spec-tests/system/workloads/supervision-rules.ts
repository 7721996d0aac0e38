/** The properties that AMF and the resource manager have in common. */
export const RULES = {
  probe: 'supervision: a first start waits until the resource is stopped everywhere',
  order: 'supervision: a resource stops after those above it',
  timeouts: 'supervision: an action gets the time that its agent advises',
  fencing: 'supervision: a failed stop fences the node if that is asked for, and only then',
  retry: 'supervision: work that has failed everywhere is retried with growing pauses, and returns',
  warning: 'supervision: work that is wanted and runs nowhere has a warning with the last error, and no other work has',
  isolation: 'supervision: a workload without a fault keeps its processes',
  moves: 'supervision: the third failure on a node moves the work, until it reaches a node that can run it',
  carrier: 'supervision: an address moves to a node with a carrier, and stays if none has one',
  reported: 'supervision: failures, a lost carrier, a broken standby and a freeze have warnings, which end',
  drain: 'supervision: a drain gives up after one round, with the reason',
  freeze: 'supervision: a frozen workload is left alone until it is unfrozen',
  history: 'supervision: every node tells why work has moved, also after a restart of all',
  budget: 'supervision: fencing after a failed stop never costs quorum',
} as const;

/** `times` are those of the failed starts on one node. Starts that follow closely belong to one round. */
export function growthProblemOf(times: readonly number[]): string | undefined {
  const pauses = times.flatMap((time, at) => (time - times[at - 1]! >= 4000 ? time - times[at - 1]! : []));
  const grows = pauses.length >= 3 && pauses.at(-1)! > 2 * pauses[0]!;
  return grows ? undefined : `the pauses were ${pauses.map(Math.round).join(', ')} ms`;
}
