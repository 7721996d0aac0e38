import type { Condition } from '../../base/conditions.js';
import { CsError, messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import { SHARED_SERVICE_ID } from '../../base/service-table.js';
import type { HostedService } from '../../host/hosted-service.js';
import { SERVICE_NAME } from '../../host/plugin.js';
import type { Plugin } from '../../host/plugin.js';
import type { PluginHost } from '../../host/plugin-host.js';
import { describeRelease } from '../../protocol/deployment.js';
import type { Release } from '../../protocol/deployment.js';
import { DEFINITION } from '../../protocol/sessions.js';
import { DEFINED } from '../defined/conditions.js';
import type { DefinedEngine } from '../defined/engine.js';
import { pluginOf } from '../defined/plugin.js';
import type { DeploymentEffects, Report, ServiceReport } from './contract.js';
import type { DeploymentEngine } from './engine.js';
import { Operations } from './operations.js';
import { viewOf } from './state.js';
import type { Deployment } from './state.js';

/** The services that are loaded or unloaded in one turn. */
const STEPS_PER_TURN = 4;
/** The interval at which a deletion that has failed is tried again. */
const RETRY_MS = 10_000;
const NAMES_KEY = 'names';

/** Loads, replaces and removes this node's services, as the stored deployments say. */
export class Loader {
  /** The names at which clients get an error, with its cause; that is empty while they should wait. */
  private readonly reserved = new Map<string, string>();
  /** By name: why the host has refused the service of a revision. */
  private readonly refused = new Map<string, { readonly revision: number; readonly problem: string }>();
  /** By name: the revision that has replaced a service from a file. */
  private readonly replacedFiles = new Map<string, number>();
  /** The deletions that run, and those whose end is not in the log yet. */
  private readonly deleting = new Set<string>();
  private readonly announced = new Set<string>();
  private readonly failedDeletions = new Map<string, { readonly problem: string; readonly at: number }>();
  /** The names of the last current state. They are stored apart, because the log takes a while to read. */
  private names: readonly string[] | undefined;
  private hadMore = false;

  constructor(
    private readonly engine: DeploymentEngine,
    private readonly effects: DeploymentEffects,
  ) {}

  /** Returns true if more is to do at once. */
  proceed(): boolean {
    const { current, isCurrent } = this.engine;
    // An outdated state may have a service that was removed since, whose files must not meet those of a new one.
    const steps = isCurrent ? this.steps() : [];
    const hasMore = steps.length > STEPS_PER_TURN;
    if (steps.length > 0 || this.hadMore)
      this.host.batch(() => steps.slice(0, STEPS_PER_TURN).forEach((step) => step()), !hasMore);
    this.hadMore = hasMore;
    this.reserveNames();
    if (hasMore) return true;
    if (isCurrent) for (const name of current.removals.keys()) this.deleteState(name);
    return false;
  }

  report(): Omit<Report, 'trials'> {
    const { services, removals } = this.engine.current;
    return {
      services: [...services].flatMap(([name, deployment]) => this.reportOf(name, deployment) ?? []),
      undeleted: [...removals.keys()].flatMap((name) => {
        const problem = this.deletionProblem(name);
        return problem === undefined ? [] : { name, problem };
      }),
    };
  }

  get conditions(): Condition[] {
    const { services } = this.engine.current;
    const problems = Array.from(services, ([name, deployment]) => [name, this.problemOf(name, deployment)] as const);
    const failures = problems.filter(([, problem]) => problem !== undefined);
    return [
      ...failures.map(([name, problem]) => DEFINED.raise('deployment-not-running', { name, problem: problem! })),
      ...this.report().undeleted.map(({ name, problem }) => DEFINED.raise('deployment-not-deleted', { name, problem })),
    ];
  }

  /** Why this release must not replace the service that has its name here. */
  objectionTo({ outline: { name, version } }: Release): string | undefined {
    const hosted = this.host.service(name);
    if (hosted !== undefined && !(DEFINITION in hosted.plugin))
      return `plugin ${hosted.plugin.name} has a service of that name: choose another name`;
    const needed = Math.max(this.definedEngine(name)?.current.agreedVersion ?? 0, this.comingVersion(name));
    if (version >= needed) return undefined;
    return `the state has version ${needed}, and no migration leads back to version ${version}: deploy the code that you want with version ${needed} or higher`;
  }

  definedEngine(name: string): DefinedEngine | undefined {
    const hosted = this.host.service(name);
    return hosted !== undefined && DEFINITION in hosted.plugin ? (hosted.engine as DefinedEngine) : undefined;
  }

  deletionApplied(name: string): void {
    this.announced.delete(name);
  }

  /** The announcement of a deletion may have been lost. */
  stateReplaced(): void {
    this.announced.clear();
  }

  /** The deployed version, unless it has failed here. It may migrate the state at any time before the next commit. */
  private comingVersion(name: string): number {
    const deployment = this.engine.current.services.get(name);
    if (deployment === undefined || this.problemOf(name, deployment) !== undefined) return 0;
    const isLoaded = this.host.deploymentOf(name) === deployment.revision;
    return isLoaded && this.definedEngine(name)!.current.header.failure !== '' ? 0 : deployment.current.outline.version;
  }

  private get host(): PluginHost {
    return this.engine.node.host();
  }

  private steps(): (() => void)[] {
    const { host } = this;
    const { services } = this.engine.current;
    const removed = host.services.filter(({ name }) => host.deploymentOf(name) !== undefined && !services.has(name));
    const steps = removed.map((hosted) => () => host.exchange([hosted.name], [], 'was removed'));
    for (const [name, deployment] of services) {
      if (this.problemOf(name, deployment) !== undefined) {
        if (this.definedEngine(name) !== undefined) steps.push(() => host.exchange([name], [], 'does not load'));
      } else if (host.deploymentOf(name) !== deployment.revision && !this.deleting.has(name))
        steps.push(() => this.load(name, deployment));
    }
    return steps;
  }

  private load(name: string, { revision, current, previous }: Deployment): void {
    const { host } = this;
    const { log, nodeId } = this.engine.context;
    const pluginFor = (release: Release): Plugin => {
      const code = this.effects.codeOf(release, this.engine.current.chunksOf(release));
      return pluginOf({ ...code, id: SHARED_SERVICE_ID, isDeployed: true });
    };
    const replacesFile = this.definedEngine(name) !== undefined && host.deploymentOf(name) === undefined;
    try {
      // The previous code serves until the state is migrated.
      const request = {
        plugin: pluginFor(current),
        replaced: previous ? [pluginFor(previous)] : [],
        deployment: revision,
      };
      host.exchange(this.definedEngine(name) === undefined ? [] : [name], [request], 'is being upgraded');
    } catch (error) {
      rethrowViolation(error);
      return void this.refused.set(name, { revision, problem: messageOf(error) });
    }
    this.reserved.delete(name);
    log.log('notice', `Node ${nodeId} has loaded ${describeRelease(viewOf(current))} of the deployed service ${name}`);
    if (!replacesFile) return;
    this.replacedFiles.set(name, revision);
    log.log(
      'warning',
      `Node ${nodeId} no longer runs service ${name} from a file: remove its "service" section, if it has one`,
    );
  }

  private problemOf(name: string, { revision, current }: Deployment): string | undefined {
    const refusal = this.refused.get(name);
    if (refusal?.revision === revision) return refusal.problem;
    const problem = this.engine.imports.problemOf(current);
    return problem && `its bundle does not load: ${problem}. Correct that, or deploy another bundle`;
  }

  /** Without this, a client would be told that there is no such service. */
  private reserveNames(): void {
    const { host, reserved } = this;
    const { current, context } = this.engine;
    const names = this.deployedNames();
    for (const name of reserved.keys()) {
      if (names.has(name)) continue;
      reserved.delete(name);
      if (host.service(name) === undefined) host.reserve(name, undefined);
    }
    for (const name of names) {
      const deployment = current.services.get(name);
      const problem = (deployment && this.problemOf(name, deployment)) ?? '';
      if (host.service(name) !== undefined || reserved.get(name) === problem) continue;
      reserved.set(name, problem);
      const text = `The deployed service ${name} does not run on node ${context.nodeId}`;
      if (problem !== '') context.log.log('error', `${text}, because ${problem}`);
      host.reserve(
        name,
        new CsError(problem === '' ? 'ERR_TRY_AGAIN' : 'ERR_NOT_SUPPORTED', `${text}: see "chorale status"`),
      );
    }
  }

  /** Until the state is current, they may include removed ones. */
  private deployedNames(): ReadonlySet<string> {
    const { current, context, isCurrent } = this.engine;
    const names = [...current.services.keys()];
    this.names ??= new TextDecoder()
      .decode(context.store.load(NAMES_KEY))
      .split('\n')
      .filter((name) => SERVICE_NAME.test(name));
    if (isCurrent && names.join() !== this.names.join()) {
      this.names = names;
      context.store.save(NAMES_KEY, new TextEncoder().encode(names.map((name) => `${name}\n`).join('')));
    }
    return new Set([...names, ...this.names]);
  }

  private reportOf(name: string, deployment: Deployment): ServiceReport | undefined {
    const { revision } = deployment;
    const problem = this.problemOf(name, deployment);
    if (problem !== undefined) return { name, revision, state: 'failed', text: problem };
    const hosted = this.host.service(name);
    if (hosted === undefined || hosted.state === 'waiting' || this.host.deploymentOf(name) !== revision)
      return undefined;
    const hasReplacedFile = this.replacedFiles.get(name) === revision;
    return { name, revision, ...stateOf(hosted), ...(hasReplacedFile && { hasReplacedFile }) };
  }

  private deletionProblem(name: string): string | undefined {
    const { current, context } = this.engine;
    if (!current.removals.get(name)!.includes(context.nodeId)) return undefined;
    const isFromFile = this.host.service(name) !== undefined && this.host.deploymentOf(name) === undefined;
    return isFromFile
      ? 'a service from a file uses its state on this node: unload that, which then deletes the state'
      : this.failedDeletions.get(name)?.problem;
  }

  private deleteState(name: string): void {
    const { engine, deleting, announced, failedDeletions } = this;
    const { nodeId, clock, log } = engine.context;
    if (!engine.current.removals.get(name)!.includes(nodeId) || this.host.service(name) !== undefined) return;
    if (deleting.has(name) || announced.has(name)) return;
    if (clock.now() - (failedDeletions.get(name)?.at ?? -Infinity) < RETRY_MS) return;
    deleting.add(name);
    this.effects.deleteState(name, (problem) => {
      deleting.delete(name);
      if (problem !== undefined) {
        failedDeletions.set(name, { problem: `its files cannot be deleted: ${problem}`, at: clock.now() });
        return engine.wake();
      }
      failedDeletions.delete(name);
      announced.add(name);
      log.log('notice', `Node ${nodeId} has deleted the state of the removed service ${name}`);
      engine.order(Operations.deleted, { service: name });
    });
  }
}

function stateOf({ failure, ready, durability, engine }: HostedService): Pick<ServiceReport, 'state' | 'text'> {
  if (failure !== undefined) return { state: 'failed', text: `it has failed in ${failure}` };
  const { state, text } = durability!.status;
  if (!ready || state !== 'serving') return { state: state === 'unavailable' ? 'failed' : 'starting', text };
  const { upgrade, current, installed } = engine as DefinedEngine;
  if (upgrade.problem !== undefined) return { state: 'failed', text: upgrade.problem };
  if (upgrade.isOutdated) return { state: 'failed', text: `the state has version ${current.header.version}` };
  if (current.header.version === installed.version) return { state: 'serving' };
  return {
    state: 'starting',
    text: upgrade.isMigrating ? 'the state is being migrated' : 'a member has the old version',
  };
}
