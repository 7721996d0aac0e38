/** The requests of `chorale service deploy`, `rollback`, `remove` and `list`. */

/** The service that stores the deployments. */
export const DEPLOYMENTS = 'deployments';

export const MAX_BUNDLE_BYTES = 8 * 2 ** 20;
/** A bundle is uploaded, logged and stored in chunks of this size, so that no step with it takes long. */
export const CHUNK_BYTES = 128 * 1024;

/** One version of a service's code. Stored records, messages and the commands' JSON have it in fields named `release`. */
export interface DeployedBundle {
  /** Random. The bundle is stored under it. */
  readonly id: number;
  /** The bundle's SHA-256, in hexadecimal. */
  readonly hash: string;
  readonly bytes: number;
  /** The time of its deployment, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The definition without its functions, so that a node can load the service without running its code. */
  readonly outline: {
    readonly name: string;
    readonly version: number;
    /** Only for a plugin, whose `version` is 0. */
    readonly pluginVersion?: string;
  };
}

export type Change =
  | { readonly kind: 'deploy'; readonly release: DeployedBundle; readonly chunks: readonly Uint8Array[] }
  | { readonly kind: 'rollback' | 'remove'; readonly service: string };

/** The daemon's calls of its node, as a flight recorder stores them. */
export type DeploymentCommand =
  | { readonly kind: 'load' }
  | { readonly kind: 'submit'; readonly id: number; readonly change: Change }
  | { readonly kind: 'cancel'; readonly id: number };

/** A connection makes one change. It ends when the connection closes, unless it is committed by then. */
export type DeploymentRequest =
  /** The next chunk of the bundle. */
  | { readonly kind: 'upload'; readonly base64: string }
  | { readonly kind: 'deploy'; readonly hash: string }
  | { readonly kind: 'rollback' | 'remove'; readonly service: string }
  /** Asks again after a reply with `waiting`. */
  | { readonly kind: 'progress' }
  | { readonly kind: 'list' };

export interface DeploymentReply {
  readonly waiting?: string;
  readonly result?: ChangeResult;
  readonly deployments?: readonly DeploymentView[];
}

export interface ChangeResult {
  readonly service: string;
  /** Missing after a removal. */
  readonly release?: BundleView;
  /** The members on which it serves, or which have deleted it. */
  readonly nodes: readonly number[];
  readonly notes: readonly string[];
}

export interface BundleView extends Pick<DeployedBundle, 'hash' | 'bytes' | 'timeMs'> {
  /** A string for a plugin. */
  readonly version: number | string;
}

export interface DeploymentView extends BundleView {
  readonly service: string;
  /** The target of a rollback. */
  readonly previous?: BundleView;
  readonly members: readonly MemberView[];
}

export interface MemberView {
  readonly nodeId: number;
  readonly state: 'serving' | 'starting' | 'failed';
  /** Why it does not serve. */
  readonly text?: string;
}

export function isPlugin({ outline }: DeployedBundle): boolean {
  return outline.pluginVersion !== undefined;
}

export function describeBundle({ version, hash }: Pick<BundleView, 'version' | 'hash'>): string {
  return `version ${version} (${hash.slice(0, 12)})`;
}
