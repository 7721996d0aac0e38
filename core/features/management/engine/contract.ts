import type { RefusalCode } from '../../../client/protocol/refusals.js';
import { capability } from '../../../host/contract/tokens.js';
import type { Change, Summary } from './messages.proto.js';

/** The name of the capability `ManagedConfig`. */
export const MANAGED_CONFIG = capability<ManagedConfig>('managed configuration');

/** A change that an operator or a joining host asks for. */
export type ChangeRequest = ChangeStep & {
  /** See `Change.origin`. */
  readonly origin?: string;
};

type ChangeStep =
  | {
      readonly kind: 'push';
      /** The file in base64. */
      readonly text: string;
      /** The `config_version` in the text; 0 if it has none. */
      readonly version: number;
      readonly allowDown: boolean;
      readonly force?: boolean;
      readonly rollback?: boolean;
      /** The members check the file, and the outcome is `applied` if they would try it. */
      readonly dryRun?: boolean;
    }
  | { readonly kind: 'add'; readonly name: string; readonly addresses: readonly string[] }
  | { readonly kind: 'promote'; readonly nodeId: number }
  /** With `gone`, even an empty one, it is part of a recovery, and does not ask the services. */
  | { readonly kind: 'remove'; readonly nodeId: number; readonly gone?: readonly number[] }
  /** Removes a node unless it has got its vote. */
  | { readonly kind: 'abandon'; readonly nodeId: number };

/** `ready` is applied when this node has joined, and all members count for every service. */
export type Request = ChangeRequest | { readonly kind: 'ready' };

/** The change was not committed, and never will be. */
export interface Refused {
  readonly kind: 'refused';
  readonly code: RefusalCode;
  readonly reason: string;
  readonly changesVotes?: true;
}

export const refused = (code: RefusalCode, reason: string): Refused => ({ kind: 'refused', code, reason });

export type Outcome =
  /** Every member runs `version`. */
  | { readonly kind: 'applied'; readonly version: number; readonly nodeId: number; readonly notes: readonly string[] }
  | Refused
  /** The trial has failed, and no node installs the file. */
  | { readonly kind: 'reverted'; readonly reason: string; readonly nodeId: number }
  /** The commit was sent, but not every member has confirmed it. All nodes take the change over, or none. */
  | { readonly kind: 'unconfirmed'; readonly reason: string; readonly nodeId: number };

export function codeOf(outcome: Exclude<Outcome, { kind: 'applied' }>): RefusalCode {
  return outcome.kind === 'refused' ? outcome.code : `change-${outcome.kind}`;
}

export type Prepared = { readonly summary: Summary; readonly notes: readonly string[] } | { readonly problem: string };

export type ConfigEvent =
  /** The node runs this configuration, and has prepared no version above `promised`. The first event, and one after each reload. */
  | { readonly kind: 'running'; readonly summary: Summary; readonly promised: number; readonly alternate?: number }
  /** The validator is still running for `prepare`. It has a time limit of its own. */
  | { readonly kind: 'checking' }
  | { readonly kind: 'request'; readonly id: number; readonly request: Request }
  /** Nobody waits for the answer any more. */
  | { readonly kind: 'cancel'; readonly id: number };

/** This node's configuration file. Calls take effect in order, and each callback comes in a later turn. */
export interface ManagedConfig {
  follow(listener: (event: ConfigEvent) => void): void;
  answer(id: number, outcome: Outcome): void;
  /** A request's reason to wait, as a clause; empty during a change of the file. */
  progress(id: number, text: string): void;
  /** Writes the changed file durably beside the one in use, and checks it as a reload would. */
  prepare(version: number, change: Change, done: (prepared: Prepared) => void): void;
  /** Replaces the file with a prepared version and reloads. On success a `running` event precedes `done`. */
  install(version: number, done: (problem: string | undefined) => void): void;
  /** Reloads with a prepared or the alternate version. The file stays, and so does the summary of `running` events. */
  tryOut(version: number, done: (problem: string | undefined) => void): void;
  /** Undoes `tryOut`. */
  revert(done: () => void): void;
  /** Stores this version and the file in use, if their nodes may not reach each other. The one that is not installed is the alternate. */
  keepAlternate(version: number, done: (problem: string | undefined) => void): void;
  forgetAlternate(): void;
  discard(version: number): void;
  /** The file in base64, or undefined if it differs from the running configuration. See also `Change.history`. */
  read(done: (text: string | undefined, history?: string) => void): void;
  /** Sets the file aside and stops the daemon. */
  retire(): void;
}
