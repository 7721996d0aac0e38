import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '../../../../base/errors.js';
import { diskDirectoryOf } from '../../../../base/service-disk.js';
import { SERVICE_IDS } from '../../../../base/service-table.js';
import type { PartContext } from '../../../../daemon/parts/part.js';
import { DISK, createCapability, type CapabilityUser } from '../../../../host/contract/capabilities.js';
import type { HostedService } from '../../../../host/hosted-service.js';
import { syncDirectory } from '../../../../platform/durable-file.js';
import { remove } from '../../../../platform/file-system.js';
import { isPlugin, type DeployedBundle, type DeploymentCommand } from '../../../../client/protocol/deployment.js';
import type { DeploymentActions, DeploymentNode } from '../../deployment/contract.js';
import type { Progress } from '../../deployment/coordinator.js';
import type { DeploymentEngine } from '../../deployment/engine.js';
import { deploymentPlugin } from '../../deployment/plugin.js';
import { DEPLOYMENT_STORE } from '../../../../host/contract/roles.js';
import { DEPLOYMENT_ENGINE } from '../../deployment/token.js';
import { Bundles } from './bundles.js';
import { PluginBundles } from './plugin-bundles.js';
import { Requests } from './requests.js';
import type { DeploymentUses } from './part.js';

const UNOBSERVED: Progress = { waiting: '', end: () => undefined };

/** Connects the deployment service to a daemon, or to its replay. */
export class Deployments implements DeploymentNode {
  readonly bundles = new Bundles();
  readonly plugins: PluginBundles;
  /** In a replay: the imports of plugins that the next recorded event may need. */
  readonly replayedImports: (() => Promise<unknown>)[] = [];
  readonly requests: Requests;
  readonly awaited: Set<string>;

  constructor(
    readonly daemon: PartContext,
    private readonly uses: DeploymentUses,
    readonly mode: { readonly isDevelopment: boolean; readonly isReplay: boolean; readonly awaited: readonly string[] },
  ) {
    this.awaited = new Set(mode.awaited);
    this.plugins = new PluginBundles(mode.isReplay ? tmpdir() : daemon.config.system.stateDir);
    this.requests = new Requests(this);
  }

  get hosted(): HostedService | undefined {
    return this.host().provider(DEPLOYMENT_STORE);
  }

  get engine(): DeploymentEngine | undefined {
    return this.hosted?.role(DEPLOYMENT_ENGINE);
  }

  host() {
    return this.daemon.node.host;
  }

  refusalOf(member: number): string | undefined {
    const { node } = this.daemon;
    const services = node.host.servicesOf(member);
    if (services === undefined || member === node.nodeId) return undefined;
    if (!services.has(SERVICE_IDS.maintenance)) return 'it runs Corosync: upgrade it';
    if (services.has(SERVICE_IDS.management)) return undefined;
    return 'it is an embedded node, or was started without "system.manage_config: yes": stop it, or restart it with that';
  }

  /** Throws a PluginError if a plugin has the service's name. */
  load(): void {
    if (this.hosted === undefined) this.command({ kind: 'load' });
  }

  command(command: DeploymentCommand, progress?: Progress): void {
    const { node } = this.daemon;
    if (node.state === 'crashed' || node.state === 'left') return;
    this.uses.recorder.command('deployment', command, () => this.perform(command, progress));
  }

  perform(command: DeploymentCommand, progress = UNOBSERVED): void {
    if (command.kind === 'load') return this.host().load([{ plugin: deploymentPlugin(this) }]);
    this.hosted?.runCallback("an operator's change", () => {
      const { coordinator } = this.engine!;
      if (command.kind === 'submit') coordinator.submit(command.id, command.change, progress);
      else coordinator.cancel(command.id);
    });
  }

  /** A thread imports the bundle first, so that a module which throws, hangs or exits never runs on the ring's thread. */
  async outlineOf(id: number, hash: string, chunks: readonly Uint8Array[]): Promise<DeployedBundle['outline']> {
    return (await this.bundles.tryImport(id, chunks)) ?? this.importPlugin(hash, chunks);
  }

  private async importPlugin(hash: string, chunks: readonly Uint8Array[]): Promise<DeployedBundle['outline']> {
    const { service, version } = await this.plugins.import(hash, chunks);
    return { name: service.name, version: 0, pluginVersion: version };
  }

  effectsFor(user: CapabilityUser): DeploymentActions {
    const { daemon } = this;
    const { ports } = this.uses.ports;
    /** A replay does no work, because the recording has the outcome. */
    const report = (what: string, done: (problem?: string) => void, work: () => Promise<unknown>): void => {
      const port = ports.once<{ problem?: string }>(user, what, ({ problem }) => done(problem));
      if (this.mode.isReplay) return;
      work().then(
        () => port.emit({}),
        (error: unknown) => port.emit({ problem: messageOf(error) }),
      );
    };
    return {
      codeOf: (bundle, chunks) => this.bundles.codeOf(bundle, chunks),
      pluginOf: ({ hash }) => this.plugins.get(hash),
      tryImport: (bundle, chunks, done) => {
        if (this.mode.isReplay && isPlugin(bundle))
          this.replayedImports.push(() => this.plugins.import(bundle.hash, chunks));
        report('the import of a bundle', done, async () => {
          const { id, hash, outline } = bundle;
          const found = await (isPlugin(bundle) ? this.importPlugin(hash, chunks) : this.outlineOf(id, hash, chunks));
          const { name, version, pluginVersion } = found;
          if (name !== outline.name || version !== outline.version || pluginVersion !== outline.pluginVersion)
            throw new Error(
              `it defines version ${pluginVersion ?? version} of service ${name} here; both must not depend on the host`,
            );
        });
      },
      deleteState: (service, done) => {
        const { stateDir } = daemon.config.system;
        const disk = createCapability(this.uses.capabilities.capabilities, DISK, { ...user, service })!;
        // This waits for the last writes of the service, which would create the directory again.
        disk.submit({ op: 'list' }, () =>
          report('the deletion of a state', done, async () => {
            await remove(join(stateDir, diskDirectoryOf(service, daemon.node.nodeId)), { recursive: true });
            await syncDirectory(stateDir);
          }),
        );
      },
    };
  }
}
