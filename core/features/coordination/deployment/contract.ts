import { capability } from '../../../host/contract/tokens.js';
import type { Plugin } from '../../../host/contract/plugin.js';
import type { PluginHost } from '../../../host/loading/plugin-host.js';
import type { MemberView, DeployedBundle } from '../../../client/protocol/deployment.js';
import type { Code } from '../defined/thread.js';

/** The capability that provides `DeploymentActions`. */
export const DEPLOYMENT_ACTIONS = capability<DeploymentActions>('deploymentEffects');

/** The deployment service's use of the machine. No `done` is called from within a method. */
export interface DeploymentActions {
  /** Imports a defined service in a thread that ends, and a plugin for good. */
  tryImport(bundle: DeployedBundle, chunks: readonly Uint8Array[], done: (problem?: string) => void): void;
  /** It imports nothing before a handler has to run. */
  codeOf(bundle: DeployedBundle, chunks: readonly Uint8Array[]): Code;
  /** Only after `tryImport` has passed. */
  pluginOf(bundle: DeployedBundle): Plugin;
  /** Durably deletes the files of a service that is not loaded. */
  deleteState(service: string, done: (problem?: string) => void): void;
}

export interface DeploymentNode {
  /** The services that `chorale dev` has yet to deploy. A program that starts together with it waits for them. */
  readonly awaited?: Set<string>;
  host(): PluginHost;
  /** Why a member does not run deployed code. Call it only on a synchronized ring. */
  refusalOf(member: number): string | undefined;
}

/** A member's news for the others. It is not logged. */
export interface Report {
  /** By the id of a proposal that it has tried. */
  readonly trials: readonly { readonly id: number; readonly problem?: string }[];
  /** The services that it has loaded, or has failed to load. */
  readonly services: readonly ServiceReport[];
  /** Why it takes no code from the ring. */
  readonly exposure?: string | undefined;
  /** The removed services whose files it cannot delete. */
  readonly undeleted: readonly { readonly name: string; readonly problem: string }[];
}

export interface ServiceReport extends Omit<MemberView, 'nodeId'> {
  readonly name: string;
  readonly revision: number;
  /** The deployment has replaced a service from a file. */
  readonly hasReplacedFile?: true;
  /** Its disk does not list the service's files, so the others go on without it. */
  readonly awaitsDisk?: true;
  /** The sequence number of the ring on which its replica has started without synchronization. */
  readonly startedOn?: number;
  /** While the service is being founded: the history of the charter under which its replica serves. */
  readonly founded?: number;
}
