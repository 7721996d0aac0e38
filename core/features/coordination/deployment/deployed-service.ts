import { withName } from '../../../base/node-list.js';
import { SHARED_SERVICE_ID } from '../../../base/service-table.js';
import type { HostedService } from '../../../host/hosted-service.js';
import type { Plugin } from '../../../host/contract/plugin.js';
import { yieldsToDeployment } from '../../../migrations/log-rules/deployed-names.js';
import { describeBundle, type DeployedBundle } from '../../../client/protocol/deployment.js';
import { DEFINITION } from '../../../client/protocol/sessions.js';
import type { LocalCharter } from '../../../replication/durable/charter.js';
import { DURABLE } from '../../../replication/durable/mode.js';
import { isQuorum } from '../../../replication/durable/voters.js';
import { maintenanceOf } from '../../../services/maintenance/contract.js';
import { DefinedEngine } from '../defined/engine.js';
import { LocalCode, type LocalBundle } from '../defined/local-code.js';
import { pluginOf } from '../defined/plugin.js';
import type { DeploymentActions, ServiceReport } from './contract.js';
import type { DeploymentEngine } from './engine.js';
import { Operations } from './operations.js';
import { bundlesOf, viewOf, type Deployment } from './state.js';
import { DEPLOYMENT_ENGINE } from './token.js';

/** If a member has not loaded a new service within this time, a new ring shows who runs it. */
const FIRST_ROUND_MS = 5000;
/** The interval at which the entry that ends a founding is proposed again. */
const REPEAT_MS = 1000;

const restarted = new WeakSet<DefinedEngine>();

/** One deployed service on this node. It passes the stored code and charter to the replica, which outlives both. */
export class DeployedService {
  /** The revision that has replaced a service from a file. */
  private replacedFile: number | undefined;
  /** The ring on which the replica has started without synchronization. */
  private start: { readonly ring: number; readonly at: number } | undefined;
  private code: LocalCode | undefined;
  private loggedProblem: string | undefined;
  private foundedAt = -Infinity;
  private leftHistory: number | undefined;

  constructor(
    private readonly name: string,
    private readonly deployments: DeploymentEngine,
    private readonly actions: DeploymentActions,
  ) {}

  /** Whether the current bundle serves. Undefined until the service's log has decided that. */
  get serves(): boolean | undefined {
    const { local, current } = this.engine;
    return this.isServing && local.revision === this.deployment.revision ? local.servesIn(current) : undefined;
  }

  /** Why this node cannot run the handlers. */
  get problem(): string | undefined {
    const problem = this.deployments.imports.problemOf(this.deployment.current);
    return problem && `its bundle does not load: ${problem}. Correct that, or deploy another bundle`;
  }

  /** Why the replica does not serve without help. */
  get obstacle(): string | undefined {
    const { failure, remedy = `run: chorale plugin restart ${this.name}` } = this.hosted;
    if (failure !== undefined) return `it has failed in ${failure}; ${remedy}`;
    const { state, reason, text } = this.replica.requests.availability;
    const { members, followers } = this.deployments;
    // The members that lack the service are about to load it.
    if (reason === 'too-few-members' && followers.length === members.length) return undefined;
    return state === 'unavailable' ? text : undefined;
  }

  get report(): ServiceReport | undefined {
    const { name, deployment, start } = this;
    if (this.hosted.state === 'waiting') return undefined;
    const { charters } = this.deployments.current;
    const hasFounded = charters.isFounding(name) && this.isServing && !this.replica.isAbandoned;
    return {
      name,
      revision: deployment.revision,
      ...this.state,
      ...(this.replacedFile === deployment.revision && { hasReplacedFile: true }),
      ...(this.replica.abstains && { awaitsDisk: true }),
      ...(start && { startedOn: start.ring }),
      ...(hasFounded && { founded: charters.of(name)!.history!.id }),
    };
  }

  /** Throws a PluginError. */
  load(replacesFile: boolean): void {
    const { name, deployments } = this;
    const { log, nodeId, clock } = deployments.context;
    const host = deployments.node.host();
    if (replacesFile) this.replacedFile = this.deployment.revision;
    const plugin = deployedPlugin(this.readCode(), this.charter);
    const request = {
      plugin,
      isDeployed: true,
      // The replica outlasts new deployments, and restarts of the deployment service.
      get deployment(): number | undefined {
        return host.engine(DEPLOYMENT_ENGINE)?.current.services.get(name)?.revision;
      },
    } as const;
    const replacesBuiltIn = yieldsToDeployment(host.service(name)?.id);
    host.exchange(replacesFile || replacesBuiltIn ? [name] : [], [request], 'is being upgraded');
    if (replacesFile) {
      const remedy = 'remove its "service" section, if it has one';
      log.log('warning', `Node ${withName(nodeId, log)} no longer runs service ${name} from a file: ${remedy}`);
    } else if (deployments.current.charters.isFounding(name)) {
      this.start = { ring: deployments.configuration!.ringId.seq, at: clock.now() };
      this.hosted.startOnRing(deployments.configuration!);
    }
  }

  /** Call it only while the stored deployments are current. */
  proceed(): void {
    const { name, problem } = this;
    const { log, nodeId } = this.deployments.context;
    this.hosted.runCallback('a deployment', () => {
      setCharter(this.engine, this.charter);
      this.engine.agreement.install(this.readCode());
      if (this.replica.awaitsFirstRound) this.beginFirstRound();
    });
    maintenanceOf(this.deployments.node.host())?.workloadsAdded?.();
    this.endFounding();
    this.leaveFounders();
    if (problem !== undefined && problem !== this.loggedProblem)
      log.log(
        'error',
        `The deployed service ${name} does not run on node ${withName(nodeId, log)}, because ${problem}`,
      );
    this.loggedProblem = problem;
  }

  private get deployment(): Deployment {
    return this.deployments.current.services.get(this.name)!;
  }

  private get hosted(): HostedService {
    return this.deployments.node.host().service(this.name)!;
  }

  private get engine(): DefinedEngine {
    return this.hosted.engine as DefinedEngine;
  }

  private get replica() {
    return this.engine[DURABLE]!.replica;
  }

  private get isServing(): boolean {
    return this.hosted.ready && this.replica.requests.availability.state === 'serving';
  }

  private get state(): Pick<ServiceReport, 'state' | 'text'> {
    const { upgrade, current, runsHandlers } = this.engine;
    const failure = this.problem ?? this.obstacle;
    if (failure !== undefined) return { state: 'failed', text: failure };
    if (this.replica.abstains) return { state: 'starting', text: 'its disk hangs or fails: check the state directory' };
    if (!this.isServing) return { state: 'starting', text: this.replica.requests.availability.text };
    if (this.deployments.current.charters.isFounding(this.name))
      return { state: 'starting', text: 'its state is being created' };
    if (this.serves === false)
      return { state: 'failed', text: upgrade.problem ?? `the state has version ${current.header.version}` };
    if (this.serves && runsHandlers) return { state: 'serving' };
    const { holdsEffects, step } = this.engine.effectRuns.handover;
    if (holdsEffects && step !== undefined) return { state: 'starting', text: step };
    const text = upgrade.isMigrating ? 'the state is being migrated' : 'a member is loading the code';
    return { state: 'starting', text };
  }

  private get charter(): LocalCharter | undefined {
    const { current, context } = this.deployments;
    const charter = current.charters.forNode(this.name, context.nodeId);
    return charter && { ...charter, replacesFile: this.replacedFile !== undefined };
  }

  private readCode(): LocalCode {
    const { name, deployment, code: before } = this;
    const { current, imports, context } = this.deployments;
    const localOf = (bundle: DeployedBundle): LocalBundle => ({
      id: bundle.id,
      loads: imports.loads(bundle),
      code: before?.bundles.find(({ id }) => id === bundle.id)?.code ?? {
        ...this.actions.codeOf(bundle, current.chunksOf(bundle)),
        id: SHARED_SERVICE_ID,
        isDeployed: true,
      },
    });
    if (before?.revision !== deployment.revision) {
      const bundle = describeBundle(viewOf(deployment.current));
      context.log.log(
        'notice',
        `Node ${withName(context.nodeId, context.log)} has loaded ${bundle} of the deployed service ${name}`,
      );
    }
    return (this.code = new LocalCode([...bundlesOf(deployment).map(localOf), ...this.fileCode], deployment.revision));
  }

  /** The code of a replaced file stays until the state is migrated, because it has to serve if that fails. */
  private get fileCode(): LocalBundle[] {
    const engine = this.deployments.loader.definedEngine(this.name);
    if (engine === undefined || engine.current.header.bundles?.serving) return [];
    const { version } = this.deployment.current.outline;
    return engine.local.bundles.filter(({ id, code }) => id === 0 && code.version < version);
  }

  /** A member would miss the reports that are sent before it has loaded the service. */
  private beginFirstRound(): void {
    const { deployments, name, start } = this;
    const { members, followers, context } = deployments;
    const reports = members.map((node) => deployments.reportOf(node, name));
    const isAlike = (report: ServiceReport | undefined): boolean => report?.startedOn === start?.ring;
    if (start !== undefined && reports.every(isAlike)) return this.replica.beginFirstRound();
    const isLate = start === undefined || context.clock.now() - start.at > FIRST_ROUND_MS;
    if (isLate || followers.length < members.length || reports.some((report) => report && !isAlike(report)))
      context.synchronizeAgain!();
  }

  /** Unanimous voters drop a node only when a write of theirs waits for its disk. An entry for another history has no other effect. */
  private leaveFounders(): void {
    const { deployments, name } = this;
    const { voters, history } = deployments.current.charters.of(name) ?? {};
    const isNeeded = voters?.unanimous === true && voters.nodes.includes(deployments.context.nodeId);
    if (!isNeeded || !this.replica.abstains || this.leftHistory === history!.id) return;
    this.leftHistory = history!.id;
    deployments.order(Operations.founded, { service: name, history: 0, isNew: false });
  }

  /** A service that was deployed without a charter gets one here, so that it does not begin empty again either. */
  private endFounding(): void {
    const { deployments, name } = this;
    const now = deployments.context.clock.now();
    if (!this.isServing || this.replica.isAbandoned || now - this.foundedAt < REPEAT_MS) return;
    const charter = deployments.current.charters.of(name);
    const history = charter?.history?.id ?? 0;
    const hasFounded = (node: number): boolean => deployments.reportOf(node, name)?.founded === history;
    const isDue = charter === undefined || (charter.voters !== undefined && isQuorum(charter.voters, hasFounded));
    if (!isDue || !deployments.mayFound) return;
    this.foundedAt = now;
    const isNew = this.replica.lastStart!.history.id === history;
    deployments.order(Operations.founded, { service: name, history, isNew });
  }
}

/** A restarted engine that finds no files may have lost what the last one has acknowledged. */
function setCharter(engine: DefinedEngine, charter: LocalCharter | undefined): void {
  engine[DURABLE]!.replica.setCharter(charter && restarted.has(engine) ? { ...charter, isNewcomer: false } : charter);
}

/** The manifest follows the engine's code, and a restart hands that and the charter to the next engine. */
function deployedPlugin(first: LocalCode | undefined, charter: LocalCharter | undefined): Plugin {
  let last: DefinedEngine | undefined;
  const local = (): LocalCode => last?.local ?? first!;
  const plugin: Plugin & { readonly [DEFINITION]: unknown } = {
    ...pluginOf(local().latest.code),
    get version() {
      return String(local().latest.code.version);
    },
    get [DEFINITION]() {
      return local().latest.code;
    },
    create: (context) => {
      const engine = new DefinedEngine(context, local().latest.code);
      if (last !== undefined) restarted.add(engine);
      setCharter(engine, last ? last[DURABLE]!.replica.charter : charter);
      engine.agreement.install(local());
      first = undefined;
      return (last = engine);
    },
  };
  return plugin;
}
