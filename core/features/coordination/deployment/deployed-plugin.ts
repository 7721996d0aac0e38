import { messageOf } from '../../../base/errors.js';
import { rethrowViolation } from '../../../base/invariant.js';
import { withName } from '../../../base/node-list.js';
import type { HostedService } from '../../../host/hosted-service.js';
import type { Rejection } from '../../../host/loading/code-switch.js';
import { ModuleOrigin } from '../../../host/loading/module-origin.js';
import type { PluginHost } from '../../../host/loading/plugin-host.js';
import type { LoadRequest } from '../../../host/loading/plugin-instance.js';
import type { DeployedBundle } from '../../../client/protocol/deployment.js';
import type { DeploymentActions, ServiceReport } from './contract.js';
import type { DeploymentEngine } from './engine.js';
import { Operations } from './operations.js';
import { bundlesOf, type Deployment } from './state.js';

/** The interval at which the entry that takes a deployment back is proposed again. */
const REPEAT_MS = 1000;

/**
 * One deployed plugin on this node. It offers the current bundle to the engine that runs, whose members then switch together: see
 * core/replication/code/README.md.
 */
export class DeployedPlugin {
  /** The last revision that this node has loaded or offered, and why the host has refused it. */
  private tried: { readonly revision: number; readonly problem?: string } | undefined;
  /** The revision that has found the plugin running from a `service` section that it no longer needs. */
  private replacedFile: number | undefined;
  private revertedAt = -Infinity;

  constructor(
    private readonly name: string,
    private readonly deployments: DeploymentEngine,
    private readonly actions: DeploymentActions,
  ) {}

  /** Whether this node runs the current bundle. */
  get serves(): boolean {
    return this.hosted?.code?.running.id === this.deployment.current.hash;
  }

  /** Why this node cannot run the current bundle. */
  get problem(): string | undefined {
    const { current, revision } = this.deployment;
    const problem = this.deployments.imports.problemOf(current);
    if (problem !== undefined) return `its bundle does not load: ${problem}. Correct that, or deploy another bundle`;
    return this.tried?.revision === revision ? this.tried.problem : undefined;
  }

  get neededBundles(): DeployedBundle[] {
    return [this.deployment.current, this.unfinished?.bundle].filter((bundle) => bundle !== undefined);
  }

  get report(): ServiceReport {
    const { revision } = this.deployment;
    return {
      name: this.name,
      revision,
      ...this.state,
      ...(this.replacedFile === revision && { hasReplacedFile: true }),
    };
  }

  /** Call it only while the stored deployments are current. */
  proceed(): void {
    const { name, hosted, deployments, unfinished } = this;
    const { current, revision } = this.deployment;
    if (this.rejection !== undefined) return this.revert(this.rejection);
    if (deployments.imports.loads(current) !== true || deployments.replica.isStopping) return;
    if (unfinished !== undefined && deployments.imports.loads(unfinished.bundle) === undefined) return;
    // A restart of the engine ends its offer, and an engine that has failed cannot follow it.
    const isPending = hosted?.code?.offered?.revision === revision && hosted.state !== 'failed';
    if (this.tried?.revision === revision && (this.serves || isPending || this.problem !== undefined)) return;
    this.tried = { revision };
    if (hosted !== undefined && hasNeedlessSection(this.host.requestOf(name))) this.replacedFile = revision;
    try {
      if (unfinished !== undefined && deployments.imports.loads(unfinished.bundle) === true)
        this.host.codes.load(this.requestFor(unfinished.bundle, unfinished.revision));
      const request = this.requestFor(current, revision);
      if (this.hosted === undefined) this.host.codes.load(request);
      else if (this.serves) this.host.codes.keep(name, revision);
      else {
        this.host.codes.check(request);
        this.host.codes.offer(name, request);
      }
    } catch (error) {
      rethrowViolation(error);
      this.tried = { revision, problem: messageOf(error) };
      const { log, nodeId } = deployments.context;
      log.log(
        'error',
        `The deployed service ${name} does not run on node ${withName(nodeId, log)}, because ${messageOf(error)}`,
      );
    }
  }

  private get host(): PluginHost {
    return this.deployments.node.host();
  }

  private get hosted(): HostedService | undefined {
    return this.host.service(this.name);
  }

  private get deployment(): Deployment {
    return this.deployments.current.services.get(this.name)!;
  }

  /**
   * The code that has served here last, if the daemon has restarted before its switch to the current one. That switch may not have
   * happened on any node, so the old code has to apply the rest of its log, and to serve again if the new one fails.
   */
  private get unfinished(): { readonly bundle: DeployedBundle; readonly revision: number } | undefined {
    const { hosted, deployment } = this;
    if (this.tried !== undefined || (hosted !== undefined && hosted.code?.supersededBy === undefined)) return undefined;
    const { served } = this.host.codes.records.of(this.name);
    const bundle = bundlesOf(deployment).find(({ hash }) => hash === served?.id);
    return bundle && bundle.hash !== deployment.current.hash ? { bundle, revision: served!.revision } : undefined;
  }

  private requestFor(bundle: DeployedBundle, revision: number): LoadRequest {
    return { ...requestFor(this.host, bundle, this.actions), code: { id: bundle.hash, revision } };
  }

  /** How the engine of the current bundle has failed, before it has served. Earlier code that fails to return has the same revision. */
  private get rejection(): Rejection | undefined {
    const rejected = this.hosted?.code?.rejected;
    const { current, revision } = this.deployment;
    return rejected?.revision === revision && rejected.id === current.hash ? rejected : undefined;
  }

  private get state(): Pick<ServiceReport, 'state' | 'text'> {
    const { hosted, problem, rejection } = this;
    if (problem !== undefined) return { state: 'failed', text: problem };
    if (hosted === undefined) return { state: 'starting', text: 'it is being loaded' };
    const {
      failure,
      code,
      durability,
      remedy = `run "chorale plugin restart ${this.name}", deploy other code, or roll back`,
    } = hosted;
    if (rejection !== undefined) {
      const place =
        rejection.node === this.deployments.context.nodeId
          ? ''
          : `on node ${withName(rejection.node, this.deployments.context.log)} `;
      return { state: 'failed', text: `it has failed ${place}in ${rejection.problem}` };
    }
    if (failure !== undefined && this.serves)
      return { state: 'failed', text: `it has failed in ${failure}; ${remedy}` };
    const { state = 'serving', text = '' } = durability?.status ?? {};
    if (state !== 'serving') return { state: 'starting', text };
    if (this.serves && code!.hasServed && code!.verdict?.refusal === undefined) return { state: 'serving' };
    return { state: 'starting', text: this.serves ? 'it is getting the state' : 'a member is loading the code' };
  }

  /**
   * Members on which the new code has not failed switch back to the previous bundle. Without one they return only if the new code
   * cannot serve, so the old code must have been chosen again. A node that only catches up takes nothing back.
   */
  private revert({ node, problem, wasServing }: Rejection): void {
    const { deployments, name: service } = this;
    const { isServing, running } = this.hosted!.code!;
    const { previous, takenBack, isFinal } = this.deployment;
    const now = deployments.context.clock.now();
    const mayReturn = wasServing && previous !== undefined;
    const isDue = takenBack === undefined ? isServing || mayReturn : isServing && running.id === takenBack.hash;
    if (!isDue || isFinal || now - this.revertedAt < REPEAT_MS) return;
    this.revertedAt = now;
    deployments.order(Operations.revert, { service, revision: this.deployment.revision, node, problem });
  }
}

/** The plugin keeps the settings of its `service` section, and the commands of that section's files, because a bundle has no files. */
export function requestFor(host: PluginHost, bundle: DeployedBundle, actions: DeploymentActions): LoadRequest {
  const { name } = bundle.outline;
  const { plugin: present, settings } = host.service(name) ? host.requestOf(name) : {};
  const bundled = actions.pluginOf(bundle);
  const plugin = { ...bundled, commands: present?.commands ?? {} };
  ModuleOrigin.of(bundled)?.exports(plugin);
  return { plugin, isDeployed: true, ...(settings && { settings }) };
}

/** Whether a plugin runs from a `service` section that gives it neither a setting nor a command. */
function hasNeedlessSection({ isDeployed, settings, plugin }: LoadRequest): boolean {
  return isDeployed !== true && Object.keys({ ...settings, ...plugin.commands }).length === 0;
}
