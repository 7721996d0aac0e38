import type { Timer } from '../../base/clock.js';
import { assumedContact } from '../../host/authority/lease-times.js';
import type { ClusterView } from '../../host/contract/durability.js';
import { Outbox } from '../../host/contract/outbox.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import type { LogLimits } from '../storage/durable-log.js';
import { DurableCode } from '../code/durable-code.js';
import { Candidacy } from './candidacy.js';
import { CatchUpProgress } from './catch-up-progress.js';
import { Departures } from './departures.js';
import { DirectCounters } from './direct/counters.js';
import { Divergence } from './divergence.js';
import { EpochLease } from './epoch-lease.js';
import type { ObservedEpoch } from './epoch-view.js';
import type { Epoch } from './epoch.js';
import { Founding } from './founding.js';
import { Handover } from './handover.js';
import { LocalCopy } from './local-copy.js';
import { logOwnerOf } from './log-owner.js';
import { PairWatch } from './pair.js';
import { ReadRunner } from './read-runner.js';
import { ReplicaDepartures } from './replica-departures.js';
import { Requests } from './requests.js';
import { Rounds } from './rounds.js';
import type { DurableService } from './service.js';
import { Transfers } from './transfers.js';
import { Verdicts } from './verdicts.js';

/** The objects of a replica that outlast its epochs. */
export interface ReplicaParts<S> {
  readonly context: PluginContext;
  readonly service: DurableService<S>;
  readonly cluster: ClusterView;
  readonly outbox: Outbox;
  readonly timer: Timer;

  // The node's log and state.
  readonly copy: LocalCopy<S>;
  readonly divergence: Divergence<S>;
  readonly transfers: Transfers<S>;
  readonly progress: CatchUpProgress;
  readonly counters: DirectCounters;

  // Elections, and their results.
  readonly rounds: Rounds;
  readonly founding: Founding;
  readonly candidacy: Candidacy<S>;
  readonly verdicts: Verdicts;
  readonly epochLease: EpochLease;
  /** Only for a user's plugin. */
  readonly code: DurableCode<S> | undefined;

  // The clients' requests.
  readonly requests: Requests;
  readonly reading: ReadRunner;

  // Planned stops.
  readonly handover: Handover;
  readonly departures: ReplicaDepartures<S>;
}

/** The members of `ReplicaPhases` that its parts use. No part calls them while it is being constructed. */
export interface PhaseControl<S> {
  readonly epoch: Epoch<S> | undefined;
  readonly observed: ObservedEpoch | undefined;
  readonly isServing: boolean;
  readonly isUsed: boolean;
  tick(): void;
  followCopy(): void;
  requestRound(): void;
  requestRoundIfOutdated(): void;
  updateAvailability(): void;
}

export function createParts<S>(
  context: PluginContext,
  service: DurableService<S>,
  limits: Partial<LogLimits>,
  phases: PhaseControl<S>,
): ReplicaParts<S> {
  const { nodeId, clock, ring, disk, cluster } = context;
  if (disk === undefined || cluster === undefined)
    throw new Error(`service ${service.name} is durable, but this node has no disk: give it the capability "disk"`);
  const rounds = new Rounds();
  const verdicts = new Verdicts(clock);
  const outbox = new Outbox(ring, true);
  const requests = new Requests(ring, service);
  const transfers = new Transfers<S>(clock);
  const progress = new CatchUpProgress(outbox);
  const handover = new Handover(nodeId, clock);
  const timer = clock.timer(() => phases.tick());
  const contact = ring.extensions?.contact ?? assumedContact(clock);
  const pair = new PairWatch(nodeId, contact, cluster.absent);
  const epochLease = new EpochLease(clock, contact, cluster, pair, () => verdicts.hasAuthority);
  const copy = new LocalCopy(context, service, limits, {
    ownEntry: (number) => requests.proposals.applied(number),
    progressed: () => phases.followCopy(),
    diskChanged: () => phases.epoch?.acknowledge(),
  });
  copy.machine.causal = ring.orderLog?.(logOwnerOf(copy, requests, () => phases.epoch));
  const divergence = new Divergence(context, service, copy, outbox, {
    changed: () => {
      phases.requestRoundIfOutdated();
      phases.updateAvailability();
    },
    replacing: () => requests.proposals.forgetSent(),
    requestRound: () => phases.requestRound(),
  });
  const founding: Founding = new Founding(copy, rounds, () => candidacy.reported && phases.requestRound());
  const code = context.code && new DurableCode(context.code, copy, () => phases.updateAvailability());
  const candidacy = new Candidacy(copy, epochLease, { rounds, founding, handover, divergence, code });
  const departures = new ReplicaDepartures(context, new Departures(service.name, context.log), {
    rounds,
    handover,
    copy,
    requests,
    candidacy,
    progress,
    isUsed: () => phases.isUsed,
  });
  const reading = new ReadRunner(turnsOf(context), requests, copy.machine);
  const counters = new DirectCounters();
  return {
    context,
    service,
    cluster,
    outbox,
    timer,
    copy,
    divergence,
    transfers,
    progress,
    counters,
    rounds,
    founding,
    candidacy,
    verdicts,
    epochLease,
    code,
    requests,
    reading,
    handover,
    departures,
  };
}
