import type { PastChange } from './change-history.js';

/** The requests of `ControlRequest.MANAGE`, as JSON. They bypass the ring's services, so that no token reaches a recording. */
export type ManageRequest =
  /** `gone` are absent nodes, including `nodeId`, that one change removes together, without asking the services. */
  | {
      readonly kind: 'remove';
      readonly nodeId: number;
      readonly gone?: readonly number[];
      readonly ticket?: string;
      readonly user?: string;
    }
  /** Answered when this node has joined, and all members count for every service. */
  | { readonly kind: 'ready'; readonly ticket?: string }
  /** Asks what the request with this ticket, a text of the client's choice, waits for. */
  | { readonly kind: 'progress'; readonly ticket: string }
  | PushRequest
  | { readonly kind: 'history'; readonly ticket?: string }
  | { readonly kind: 'tokens'; readonly count: number; readonly lifetimeMs: number }
  | { readonly kind: 'revoke' };

export interface PushRequest {
  /** `check` is a dry run. */
  readonly kind: 'push' | 'rollback' | 'check';
  /** The file in base64; if missing, the daemon's own file is pushed. */
  readonly text?: string;
  /** The file's name, for messages. */
  readonly name?: string;
  readonly allowDown: boolean;
  readonly force?: boolean;
  /** The dry run is that of a rollback. */
  readonly previous?: boolean;
  /** @internal The id of the entry of the history that a rollback reverses. Default: the last change of the settings. */
  readonly reverses?: string;
  /** @internal The caller's credentials for an LDAP directory. Default: the daemon's. */
  readonly bind?: { readonly name: string; readonly password: string };
  /** @internal The caller, for the history. */
  readonly user?: string;
  readonly ticket?: string;
}

/** @internal A difference as one line, which holds no secret. */
export function differenceText({ key, before, after }: Omit<PushDifference, 'needsRestart'>): string {
  // Every "service" section has a version, so that key comes and goes with the section.
  const [, service] = /^service\.(.+)\.ver$/.exec(key) ?? [];
  if (service !== undefined && (before === null || after === null))
    return `service ${service}: ${before === null ? 'added' : 'removed'}`;
  return `${key}: ${before ?? 'unset'} -> ${after ?? 'unset'}`;
}

/** A setting that a push changes; null means not set. */
export interface PushDifference {
  readonly key: string;
  readonly before: string | null;
  readonly after: string | null;
  readonly needsRestart: boolean;
}

export interface PushReply {
  readonly version: number;
  readonly notes: readonly string[];
  readonly differences?: readonly PushDifference[];
  /** After a dry run: why the push would be refused. */
  readonly refusal?: string;
  /** The code of that refusal. */
  readonly refusalCode?: string;
}

/** The first line of a failed push's error. */
export const PUSH_FAILURES = {
  refused: 'no node was changed:',
  reverted: 'the push was rolled back, and all nodes keep the previous file:',
  unconfirmed: 'the result of the push is not known yet:',
} as const;

export interface ManageReplies {
  /** The members of `PushReply` that are always sent. */
  push: { readonly version: number; readonly notes: readonly string[] };
  rollback: PushReply;
  check: PushReply;
  remove: { readonly version: number; readonly isLocal: boolean; readonly notes?: readonly string[] };
  /** @internal */
  ready: { readonly version: number };
  /** @internal */
  history: { readonly changes: readonly PastChange[] };
  /** @internal */
  progress: { readonly text: string };
  tokens: { readonly tokens: readonly string[]; readonly address: string; readonly port: number };
  revoke: { readonly count: number };
}

/** `ControlRequest.ROTATE_KEY`. Only the rotation of the satellites' master key waits for a `finish`. */
export interface RotationRequest {
  readonly action: 'begin' | 'finish' | 'cancel';
  readonly satellites: boolean;
}

export interface RotationReply {
  readonly result: 'rotated' | 'staged' | 'cancelled' | 'unchanged';
  readonly keyId: string;
  readonly nodes: readonly number[];
  /** The file of the satellites' master key on this node. */
  readonly file?: string;
}

/** The limit of outstanding tokens on one node. */
export const MAX_TOKENS = 64;

export const NOT_MANAGED =
  'this node does not manage its configuration: add "system { manage_config: yes }" to the file of every ring node and restart ' +
  'them one at a time, or edit the files by hand (docs/reference/cluster/files-by-hand.md)';
