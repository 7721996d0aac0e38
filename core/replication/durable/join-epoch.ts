import { withName } from '../../base/node-list.js';
import { TieRule, predatesProof } from './authority.js';
import type { Plan } from './election.js';
import { Epoch } from './epoch.js';
import type { PhaseControl, ReplicaParts } from './replica-parts.js';
import type { Report } from './wire.js';

/** Begins the epoch that an election has planned with this node, and connects it to the parts that outlast it. */
export function joinEpoch<S>(
  parts: ReplicaParts<S>,
  phases: PhaseControl<S>,
  plan: Plan,
  reports: readonly Report[],
): Epoch<S> {
  const { context, service, copy, outbox, transfers, counters, requests, reading } = parts;
  const { nodeId, clock, ring, log: logger } = context;
  // Only an epoch that may lack earlier changes skips revisions.
  if (plan.start.minRevision > 0) {
    const origin = plan.isNewCluster ? 'a backup or a change of its id' : 'an accepted loss';
    logger.log(
      'warning',
      `Service ${service.name} goes on with the state of node ${withName(plan.source, logger)}, after ${origin}`,
    );
  }
  parts.divergence.beginEpoch(plan, reports);
  copy.machine.causal?.adopted(plan.last);
  // Committed entries may be replaced only by another history, or after a member of an earlier release has gone on without proof.
  const mayHaveSplit = reports.some(
    ({ voters, tieRule, pair }) => voters.some(predatesProof) || (tieRule === TieRule.fencing && pair === undefined),
  );
  return new Epoch(
    {
      nodeId,
      clock,
      logger,
      outbox,
      service,
      transfers,
      log: copy.log,
      machine: copy.machine,
      ring,
      counters,
      isDirect: plan.start.members.length > 1 && reports.every(({ direct }) => direct),
      reads: {
        request: () => requests.reads.request(),
        restart: () => requests.reads.restart(),
        confirmed: (barrier, index) => {
          requests.reads.delivered(barrier, index);
          reading.run();
        },
      },
      store: (change) => copy.store(change),
      mayDiscard: mayHaveSplit || copy.report().history?.id !== plan.start.history.id,
      diverged: () => stopDivergedCopy(parts, phases, plan),
      replacing: () => {
        requests.proposals.forgetSent();
        copy.store({ isCopy: true });
      },
      joined: () => {
        copy.joined();
        if (plan.latecomers.includes(nodeId) && !plan.isNewCluster) storeCatchUp(parts, phases);
        // A snapshot may have left no entry to apply, and the copy would then report no progress.
        phases.followCopy();
      },
    },
    plan,
  );
}

/** A latecomer may become a voter only when its catch-up is on disk, because every commit would otherwise wait for that. */
function storeCatchUp<S>({ copy }: ReplicaParts<S>, phases: PhaseControl<S>): void {
  copy.isStoring = true;
  copy.log.sync(() => {
    copy.isStoring = false;
    phases.requestRoundIfOutdated();
  });
}

/** No committed entry may be replaced within a history. So the node reports a history of its own, and the next epoch leaves it out. */
function stopDivergedCopy<S>({ context, service, copy }: ReplicaParts<S>, phases: PhaseControl<S>, plan: Plan): void {
  context.log.log(
    'crit',
    `Service ${service.name} stops on node ${withName(context.nodeId, context.log)} and keeps its files: it has committed changes that node ${withName(plan.source, context.log)} lacks. ` +
      'Check whether a node was started with an old copy of its state directory, and see chorale status',
  );
  copy.hasDiverged = true;
  phases.requestRound();
}
