import type { Condition } from '../../../base/conditions.js';
import { messageOf } from '../../../base/errors.js';
import { rethrowViolation } from '../../../base/invariant.js';
import { withName } from '../../../base/node-list.js';
import type { PluginHost } from '../../../host/loading/plugin-host.js';
import { isPlugin, type DeployedBundle } from '../../../client/protocol/deployment.js';
import { DEFINITION } from '../../../client/protocol/sessions.js';
import { DEFINED } from '../defined/conditions.js';
import type { DefinedEngine } from '../defined/engine.js';
import type { DeploymentActions, ServiceReport } from './contract.js';
import { DeployedPlugin, requestFor } from './deployed-plugin.js';
import { DeployedService } from './deployed-service.js';
import type { DeploymentEngine } from './engine.js';
import { bundlesOf, type Deployment } from './state.js';

/** The services that are loaded or unloaded in one turn. */
const STEPS_PER_TURN = 4;

/** Gives this node a replica of each deployed service, from its first deployment to its removal. */
export class Loader {
  private readonly services = new Map<string, DeployedService>();
  private readonly plugins = new Map<string, DeployedPlugin>();
  /** By name: why the host has refused the service of a revision. */
  private readonly refused = new Map<string, { readonly revision: number; readonly problem: string }>();
  private hadMore = false;

  constructor(
    private readonly engine: DeploymentEngine,
    private readonly actions: DeploymentActions,
  ) {}

  get reports(): ServiceReport[] {
    return [...this.engine.current.services].flatMap(([name, { revision }]): ServiceReport | [] => {
      const text = this.refusalOf(name);
      return text === undefined ? (this.service(name)?.report ?? []) : { name, revision, state: 'failed', text };
    });
  }

  get conditions(): Condition[] {
    const { current, deletions } = this.engine;
    const failures = [...current.services.keys()].flatMap((name) => {
      const problem = this.refusalOf(name) ?? this.service(name)?.problem;
      return problem === undefined ? [] : DEFINED.raise('deployment-not-running', { name, problem });
    });
    return [...failures, ...deletions.problems.map((one) => DEFINED.raise('deployment-not-deleted', one))];
  }

  /** Undefined unless this node has the replica. */
  service(name: string): DeployedService | DeployedPlugin | undefined {
    if (this.hasPlugin(name)) return this.isWanted(name) ? this.plugins.get(name) : undefined;
    return this.host.isDeployed(name) && this.isWanted(name) ? this.services.get(name) : undefined;
  }

  /** The bundles that this node has to import for a service. */
  neededBundles(name: string, deployment: Deployment): DeployedBundle[] {
    const service = this.service(name);
    if (service instanceof DeployedPlugin) return service.neededBundles;
    return service?.serves === false ? bundlesOf(deployment) : [deployment.current];
  }

  /** Whether the clients of a deployed service have to wait for it. A founding can be given up only while it has none. */
  isExpected(name: string): boolean {
    if (this.host.service(name) === undefined)
      return (this.refusalOf(name) ?? (this.hasPlugin(name) ? this.service(name)?.problem : undefined)) === undefined;
    return this.host.isDeployed(name) && this.engine.current.charters.isFounding(name);
  }

  /** Returns true if more is to do at once. */
  proceed(): boolean {
    const { isCurrent, deletions } = this.engine;
    // An outdated state may have a service that was removed since, whose files must not meet those of a new one.
    const steps = isCurrent ? this.steps() : [];
    const hasMore = steps.length > STEPS_PER_TURN;
    if (steps.length > 0 || this.hadMore)
      this.host.batch(() => steps.slice(0, STEPS_PER_TURN).forEach((step) => step()), !hasMore);
    this.hadMore = hasMore;
    if (hasMore || !isCurrent) return hasMore;
    for (const name of this.services.keys()) if (!this.hasPlugin(name)) this.service(name)?.proceed();
    this.followPlugins();
    deletions.proceed();
    return false;
  }

  /** Why this bundle must not replace the service that has its name here. */
  objectionTo(bundle: DeployedBundle): string | undefined {
    const { name, version } = bundle.outline;
    const hosted = this.host.service(name);
    if (this.engine.current.services.has(name) && this.hasPlugin(name) !== isPlugin(bundle))
      return 'a plugin and a defined service cannot replace each other: choose another name, or remove the service';
    if (hosted !== undefined && !(DEFINITION in hosted.plugin) && !isPlugin(bundle))
      return `plugin ${hosted.plugin.name} has a service of that name: choose another name`;
    const undeleted = this.engine.deletions.problems.find((one) => one.name === name);
    if (undeleted !== undefined) return `a service of that name was removed, but ${undeleted.problem}`;
    const needed = this.definedEngine(name)?.current.agreedVersion ?? 0;
    if (version >= needed) return undefined;
    return `the state has version ${needed}, and no migration leads back to version ${version}: deploy the code that you want with version ${needed} or higher`;
  }

  /** Creates an engine of the imported plugin as a dry run. Returns the reason if the node could not run it. */
  tryPlugin(bundle: DeployedBundle): string | undefined {
    try {
      this.host.codes.check(requestFor(this.host, bundle, this.actions));
      return undefined;
    } catch (error) {
      rethrowViolation(error);
      return messageOf(error);
    }
  }

  definedEngine(name: string): DefinedEngine | undefined {
    const hosted = this.host.service(name);
    return hosted !== undefined && DEFINITION in hosted.plugin ? (hosted.engine as DefinedEngine) : undefined;
  }

  refusalOf(name: string): string | undefined {
    const refusal = this.refused.get(name);
    return refusal?.revision === this.engine.current.services.get(name)?.revision ? refusal?.problem : undefined;
  }

  private get host(): PluginHost {
    return this.engine.node.host();
  }

  private hasPlugin(name: string): boolean {
    const deployment = this.engine.current.services.get(name);
    return deployment !== undefined && isPlugin(deployment.current);
  }

  private followPlugins(): void {
    const { host, engine } = this;
    const wanted = [...engine.current.services.keys()].filter((name) => this.hasPlugin(name) && this.isWanted(name));
    for (const name of this.plugins.keys()) if (!wanted.includes(name)) this.plugins.delete(name);
    for (const { name, code } of host.services)
      if (code !== undefined && !wanted.includes(name) && !engine.deletions.isPending(name))
        host.codes.returnToFiles(name);
    for (const name of wanted) {
      if (!this.plugins.has(name)) this.plugins.set(name, new DeployedPlugin(name, engine, this.actions));
      this.plugins.get(name)!.proceed();
    }
  }

  private isWanted(name: string): boolean {
    return this.engine.current.services.has(name) && !this.engine.deletions.isPending(name);
  }

  private steps(): (() => void)[] {
    const { host } = this;
    const { services } = this.engine.current;
    const isReplaced = (name: string): boolean =>
      host.service(name)!.code?.supersededBy === undefined
        ? services.has(name) && this.definedEngine(name) !== undefined
        : this.engine.deletions.isPending(name);
    const removed = host.services
      .map(({ name }) => name)
      .filter((name) => host.isDeployed(name) || isReplaced(name))
      .filter((name) => !this.isWanted(name) && !this.returnsToFiles(name));
    // A replica that starts after the node's resignation would become a voter, and leave without one.
    const missing = (this.engine.replica.isStopping ? [] : [...services.keys()]).filter(
      (name) =>
        this.isWanted(name) && !this.hasPlugin(name) && !this.service(name) && this.refusalOf(name) === undefined,
    );
    return [...removed.map((name) => () => this.unload(name)), ...missing.map((name) => () => this.load(name))];
  }

  /** The first deployment of a plugin was taken back, and this node has yet to leave its code. */
  private returnsToFiles(name: string): boolean {
    return this.host.service(name)!.code?.files !== undefined && !this.engine.deletions.isPending(name);
  }

  private unload(name: string): void {
    this.services.delete(name);
    if (this.host.service(name)!.code !== undefined) this.host.codes.records.set(name, {});
    this.host.exchange([name], [], 'was removed');
  }

  private load(name: string): void {
    const { current, context } = this.engine;
    const service = new DeployedService(name, this.engine, this.actions);
    try {
      // The replica also outlives a restart of the deployment service.
      if (!this.host.isDeployed(name)) service.load(this.definedEngine(name) !== undefined);
      this.services.set(name, service);
    } catch (error) {
      rethrowViolation(error);
      const problem = messageOf(error);
      this.refused.set(name, { revision: current.services.get(name)!.revision, problem });
      context.log.log(
        'error',
        `The deployed service ${name} does not run on node ${withName(context.nodeId, context.log)}, because ${problem}`,
      );
    }
  }
}
