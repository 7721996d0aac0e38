import { CopyChecks } from '../../../core/sdk/testing/copies/checks.js';
import type { ServiceRunResult } from '../../system/sim/cluster-run.js';
import { mutations } from './table.js';
import { ASSERTION, type Mutation } from './mutation.js';

/** One run of a seed, with the mutation's options. */
export interface WorkerTask {
  readonly id: string;
  readonly seed: number;
  /** Whether the process must have loaded a mutated module. */
  readonly isMutated: boolean;
}

/** The result of a run: the broken properties in report order, and the first violation. */
export interface WorkerResult {
  readonly seed: number;
  readonly properties: readonly string[];
  readonly text: string;
}

/** Steps per node after which a run is cut off: ten times those of a busy run. */
const MAX_STEPS = 500_000;

/** Each is imported on demand, because loading all of them takes longer than most runs. */
const SCENARIOS: Record<
  NonNullable<Mutation['runs']>,
  (seed: number, mutation: Mutation) => Promise<ServiceRunResult>
> = {
  services: async (seed) => (await import('../../plugins/ais/service-run.js')).runServices(seed),
  restarts: async (seed) => (await import('../../plugins/ais/restart-run.js')).runRestarts(seed),
  applications: async (seed) => (await import('../../plugins/amf/application-run.js')).runApplications(seed),
  handover: async (seed) => (await import('../../plugins/amf/handover-run.js')).runHandover(seed),
  policy: async (seed) => (await import('../../system/workloads/policy-run.js')).runPolicy(seed),
  stacks: async (seed) => (await import('../../plugins/amf/stack-run.js')).runStacks(seed),
  'service-recovery': async (seed) =>
    (await import('../../plugins/rgmanager/service-recovery-run.js')).runServiceRecovery(seed),
  agents: async (seed) => (await import('../../plugins/amf/agent-run.js')).runAgents(seed),
  cman: async (seed) => (await import('../../plugins/cman/cman-run.js')).runCman(seed),
  rgmanager: async (seed) => (await import('../../plugins/rgmanager/rgmanager-run.js')).runManager(seed),
  evidence: async (seed) => (await import('../../plugins/fence/evidence-run.js')).runEvidence(seed),
  fence: async (seed) => (await import('../../plugins/fence/fence-run.js')).runFence(seed),
  'lone-start': async (seed) => (await import('../../plugins/fence/lone-start-run.js')).runLoneStart(seed),
  'fence-history': async (_seed, { history }) =>
    (await import('../../plugins/fence/search/play.js')).runHistory(history!),
  'fence-search': async (seed, { settings }) =>
    (await import('../../plugins/fence/search/play.js')).runSearch(seed, new RegExp(settings!)),
  whole: async (seed) => (await import('../../system/whole/generator.js')).runWhole(seed),
  race: async (seed) => (await import('../../plugins/fence/fence-race-run.js')).runFenceRace(seed),
  watchdog: async (seed) => (await import('../../plugins/fence/watchdog-run.js')).runWatchdog(seed),
  'watchdog-quorum': async (seed) =>
    (await import('../../plugins/fence/watchdog-quorum-run.js')).runWatchdogQuorum(seed),
  fulldisk: async (seed) => (await import('../../core/replication/storage/full-disk-run.js')).runFullDisk(seed),
  trees: async () => (await import('../../plugins/rgmanager/tree-run.js')).runTreeRules(),
  resize: async (seed) => (await import('../../core/daemon/embedded/resize-run.js')).runResize(seed),
  'unlisted-holders': async (seed) =>
    (await import('../../core/replication/durable/unlisted-holders-run.js')).runUnlistedHolders(seed),
  votes: async (seed) => (await import('../../plugins/cman/cman-votes-run.js')).runVotes(seed),
  management: async (seed) => (await import('../../core/features/management/management-run.js')).runManagement(seed),
  move: async (seed) => (await import('../../core/features/management/move-run.js')).runMove(seed),
  confdb: async (seed) => (await import('../../core/services/confdb/run.js')).runConfdb(seed),
  clustermap: async (seed) => (await import('../../core/features/cluster-map/cluster-map-run.js')).runClusterMap(seed),
  'clustermap-files': async (seed) =>
    (await import('../../core/features/cluster-map/cluster-map-run.js')).runClusterMap(seed, 'files'),
  map: async (seed) => (await import('../../core/features/coordination/map-run.js')).runMap(seed),
  sequencer: async (seed) => (await import('../../core/totem/srp/sequencer-run.js')).runSequencer(seed),
  token: async (seed) => (await import('../../core/totem/srp/token-run.js')).runToken(seed),
  'msg-readers': async (seed) => (await import('../../plugins/msg/msg-reader-run.js')).runMsgReaders(seed),
  'msg-stops': async (seed) => (await import('../../plugins/msg/msg-stop-run.js')).runMsgStops(seed),
  wraps: async (seed) => (await import('../../plugins/ais/wrap-run.js')).runWraps(seed),
  fills: async (seed) => (await import('../../plugins/ais/fill-run.js')).runFills(seed),
  checkpoints: async (seed) => (await import('../../plugins/ckpt/ckpt-run.js')).runCheckpoints(seed),
  'amf-trial': async (seed) => (await import('../../plugins/amf/trial-run.js')).runTrials(seed),
  'amf-absence': async (seed) => (await import('../../plugins/amf/absence-run.js')).runAbsence(seed),
  'slow-quorum-disk': async (seed) => (await import('../../plugins/cman/slow-disk-run.js')).runSlowDisk(seed),
  'amf-store': async (seed) => (await import('../../plugins/amf/amf-store-run.js')).runAmfStore(seed),
  turns: async (seed) => (await import('../../core/host/turns-run.js')).runTurns(seed),
  durable: async (seed) => (await import('../../core/replication/durable/durable-run.js')).runDurable(seed),
  direct: async (seed) => (await import('../../core/replication/durable/direct-run.js')).runDirect(seed),
  executor: async (seed) =>
    (await import('../../core/features/coordination/defined/executor-run.js')).runExecutor(seed),
  'lossy-node': async (seed) => (await import('../../core/replication/durable/lossy-node-run.js')).runLossyNode(seed),
  'full-line': async (seed) => (await import('../../core/replication/durable/full-line-run.js')).runFullLine(seed),
  'sole-writer': async (seed) =>
    (await import('../../core/replication/durable/sole-writer-run.js')).runSoleWriter(seed),
  causal: async (seed) => (await import('../../core/host/causal-run.js')).runCausal(seed),
  'causal-episodes': async (seed) => (await import('../../core/host/causal-episodes.js')).runCausalEpisode(seed),
  'durable-hops': async (seed) => (await import('../../core/replication/durable/durable-hops-run.js')).runHops(seed),
  'ais-quorum': async (seed) => (await import('../../plugins/ais/ais-quorum-run.js')).runAisQuorum(seed),
  'planned-stops': async (seed) => (await import('../../plugins/ais/stored/stops-run.js')).runStops(seed),
  joins: async (seed) => (await import('../../core/replication/join-run.js')).runJoin(seed),
  names: async (seed) => (await import('../../core/host/identity/names-run.js')).runNames(seed),
  pin: async (seed) => (await import('../../core/host/identity/pin-run.js')).runPin(seed),
  mistakes: async (seed) => (await import('../../core/replication/durable/mistakes-run.js')).runMistakes(seed),
  'memory-copies': async (seed) => (await import('../../core/replication/copies-run.js')).runCopies(seed),
  authority: async (seed) => (await import('../../core/host/authority/authority-run.js')).runAuthority(seed),
  liveness: async (seed) => (await import('../../core/host/authority/authority-run.js')).runAuthority(seed, true),
  access: async (seed) => (await import('../../system/access/access-run.js')).runAccess(seed),
  deployment: async (seed) =>
    (await import('../../core/features/coordination/deployment/deployment-run.js')).runDeployment(seed),
  replica: async (seed) =>
    (await import('../../core/features/coordination/deployment/replica-run.js')).runReplica(seed),
  defined: async (seed) => (await import('../../core/features/coordination/defined/defined-run.js')).runDefined(seed),
  heap: async (seed) => (await import('../../core/features/coordination/heap-run.js')).runHeap(seed),
  standby: async (seed) => (await import('../../core/features/coordination/defined/standby-run.js')).runStandby(seed),
  budget: async (seed) => (await import('../../core/features/coordination/budget-run.js')).runBudget(seed),
  bundle: async (seed) => (await import('../../core/features/coordination/defined/bundle-run.js')).runBundle(seed),
  containment: async (_seed, { properties }) =>
    (await import('../../core/host/containment-run.js')).runContainment(properties),
  idempotency: async (seed) =>
    (await import('../../core/features/coordination/daemon/http/idempotency-run.js')).runIdempotency(seed),
  'effect-promises': async (seed) =>
    (await import('../../core/features/coordination/defined/effects/effect-promises-run.js')).runEffectPromises(seed),
  effects: async (seed) =>
    (await import('../../core/features/coordination/defined/effects/effects-run.js')).runEffects(seed),
  handlers: async (seed) =>
    (await import('../../core/features/coordination/defined/handlers-run.js')).runHandlers(seed),
  flapping: async (seed) => (await import('../../system/sim/flapping-run.js')).runFlapping(seed),
  diagnosis: async (seed) => (await import('../../system/sim/diagnosis-run.js')).runDiagnosis(seed),
  sessions: async (seed) => (await import('../../core/features/coordination/session-run.js')).runSessions(seed),
  programs: async (seed) => (await import('../../core/features/coordination/program-run.js')).runPrograms(seed),
  deadlines: async (seed) => (await import('../../core/features/coordination/deadline-run.js')).runDeadlines(seed),
  procedures: async (seed, { fault }) =>
    (await import('../../system/procedures/simulated/known-faults.js')).runKnownFault(fault!, seed),
  locks: async (seed) => (await import('../../core/features/coordination/lock-run.js')).runLocks(seed),
  'stream locks': async (seed) => (await import('../../core/features/coordination/lock-run.js')).runStreamLocks(seed),
  satellites: async (seed) => (await import('../../core/features/satellites/satellite-run.js')).runSatellites(seed),
  events: async (seed) => (await import('../../plugins/evt/event-run.js')).runEvents(seed),
  'ring-vote': async (seed) => (await import('../../core/features/rings/wide/ring-vote-run.js')).runRingVote(seed),
  'wide-list': async (seed) => (await import('../../core/features/rings/wide/wide-list-run.js')).runWideList(seed),
  'idle-rings': async (seed) => (await import('../../core/features/rings/backbone/idle-run.js')).runIdleRings(seed),
  'late-gateway': async (seed) =>
    (await import('../../core/features/rings/wide/rings-scenarios.js')).runLateGateway(seed),
  'gateway-pairs': async (seed) =>
    (await import('../../core/features/rings/wide/rings-scenarios.js')).runGatewayPairs(seed),
  'brief-split': async (seed) =>
    (await import('../../core/features/rings/wide/rings-scenarios.js')).runBriefSplit(seed),
  'busy-rings': async (seed) => (await import('../../core/features/rings/wide/rings-scenarios.js')).runBusyRings(seed),
  rings: async (seed) => (await import('../../core/features/rings/wide/rings-scenarios.js')).runRings(seed),
  groups: async (seed) => (await import('../../core/features/satellites/group-run.js')).runGroups(seed),
  readers: async (seed) => (await import('../../core/services/cpg/readers-run.js')).runReaders(seed),
  lines: async (seed) => (await import('../../core/features/rings/backbone/lines-run.js')).runLines(seed),
  'busy-follower': async (seed) => (await import('../../plugins/ckpt/busy-follower-run.js')).runBusyFollower(seed),
  'stale-writer': async (seed) => (await import('../../plugins/ais/stale-writer-run.js')).runStaleWriter(seed),
  'lck-leases': async (seed) => (await import('../../plugins/lck/lck-lease-run.js')).runLckLease(seed),
  forwarding: async (seed, { properties }) =>
    (await import('../../core/features/satellites/forwarding-run.js')).runForwarding(seed, properties),
  exceptions: async (seed, { properties }) =>
    (await import('../../core/replication/exceptions-run.js')).runExceptions(seed, properties),
  'full-link': async (seed) => (await import('../../core/features/satellites/full-link-run.js')).runFullLink(seed),
  slow: async (seed) => (await import('../../core/features/satellites/slow-satellite-run.js')).runSlowSatellite(seed),
};

async function runRing({ options, change }: Mutation, seed: number): Promise<ServiceRunResult> {
  const { runPlan } = await import('../sim/run.js');
  const { generatePlan } = await import('../sim/generate.js');
  const plan = generatePlan(seed, options);
  return runPlan(change === undefined ? plan : change(plan), { maxSteps: MAX_STEPS });
}

process.on('message', (task: WorkerTask) => {
  void run(task).catch((error: unknown) => {
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`, () =>
      process.exit(1),
    );
  });
});

async function run({ id, seed, isMutated }: WorkerTask): Promise<void> {
  const mutation = mutations.find((one) => one.id === id) as Mutation;
  // They would end the run before the mutation has broken its own property.
  CopyChecks.areAllMuted = mutation.differs !== true;
  const { violations } = await (mutation.runs === undefined
    ? runRing(mutation, seed)
    : SCENARIOS[mutation.runs](seed, mutation));
  if (isMutated && !('mutated' in globalThis)) {
    throw new Error(`mutation ${id}: its file is not part of the simulated node`);
  }
  const result: WorkerResult = {
    seed,
    properties: [
      ...new Set(violations.map(({ property, text }) => (text.includes('Invariant violated') ? ASSERTION : property))),
    ],
    text: violations[0]?.text ?? '',
  };
  process.send!(result);
}

process.on('disconnect', () => process.exit(0));
