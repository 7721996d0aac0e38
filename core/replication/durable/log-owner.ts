import type { LogOwner } from '../../host/causal/causal-log.js';
import type { Epoch } from './epoch.js';
import type { LocalCopy } from './local-copy.js';
import type { Requests } from './requests.js';
import { isUse } from './usage.js';
import { Fn } from './wire.js';

const FUNCTIONS: ReadonlySet<number> = new Set(Object.values(Fn));

/** A replica's answers to its node's causal order. */
export function logOwnerOf<S>(copy: LocalCopy<S>, requests: Requests, epochOf: () => Epoch<S> | undefined): LogOwner {
  const { machine, log } = copy;
  return {
    name: copy.service.name,
    functions: FUNCTIONS,
    entryFunction: Fn.ENTRY,
    standing: () => {
      if (requests.availability.state === 'unavailable') return 'unavailable';
      return requests.mayServe ? 'current' : 'returning';
    },
    storedCopy: () => {
      if (copy.isLoading) return 'loading';
      return copy.metadata.intact && !hasOpenChanges(copy) ? 'complete' : 'incomplete';
    },
    committed: () => machine.committed,
    isInTransit: ({ epoch, index }) => {
      const current = epochOf();
      return current?.plan.epoch === epoch && !current.isCatchingUp && index > current.lastIndex;
    },
    commit: ({ epoch, index }) => {
      const current = epochOf();
      if (current?.plan.epoch === epoch) return current.direct?.commits.learn(index);
      // The leader's last announcement is lost when its epoch ends. Two logs that share a position share all entries before it.
      if (copy.isLoading || current?.isCatchingUp === true || index <= machine.committed || index > log.lastIndex)
        return;
      if (log.epochAt(machine.committed) === epoch && log.epochAt(index) === epoch) machine.commit(index);
    },
    resume: () => machine.resume(),
  };
}

/** The disk gets the commit index late, so the node may have applied these entries before it crashed. */
function hasOpenChanges<S>({ log, machine, service }: LocalCopy<S>): boolean {
  for (let index = machine.completed + 1; index <= log.lastIndex; index++)
    if (isUse(service.name, log.entry(index))) return true;
  return false;
}
