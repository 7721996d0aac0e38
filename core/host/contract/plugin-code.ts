import type { Condition } from '../../base/conditions.js';

/** @internal One version of a plugin's code. */
export interface CodeName {
  /** The hash of its bundle or its files. Empty for a manifest that was not imported. */
  readonly id: string;
  /** The manifest's. */
  readonly version: string;
  /** That of its deployment, or 0. */
  readonly revision: number;
}

/** @internal How the engine of some code has failed before it has served. */
export interface CodeFailure {
  /** The code's. */
  readonly id: string;
  readonly node: number;
  /** The hook and its error. */
  readonly problem: string;
}

/** @internal The members' choice of a code, as it affects this node. */
export interface CodeVerdict {
  /** Why this node stands by. */
  readonly refusal: string | undefined;
  /** The offer that the members have seen and not chosen. */
  readonly waitingOffer: string | undefined;
  readonly conditions: readonly Condition[];
}

/** @internal An engine that agrees with the other members on its code. */
export interface SwitchingEngine {
  offerChanged(): void;
  localSnapshot(): Iterable<Uint8Array>;
  loadLocal(record: Uint8Array): void;
}

/** @internal The code of a user's plugin on this node, as its engine sees it. core/replication/code/README.md has the design. */
export interface PluginCode {
  readonly running: CodeName;
  /** The engine comes from files, but the node has run the deployment with this revision since. 0: it may have run one. */
  readonly supersededBy: number | undefined;
  readonly offered: CodeName | undefined;
  /** See `CodeStanding`. */
  readonly left: string | undefined;
  readonly rejected: CodeFailure | undefined;
  attach(engine: SwitchingEngine): void;
  /** @param verdict undefined beside a member that announces no code */
  chosen(verdict: CodeVerdict | undefined): void;
  /** The engine has the state, and has run its hooks for a membership change. */
  served(hasQuorum: boolean): void;
  /** The running code cannot serve, because it has failed on a member. Offers the code from before the last switch, if that was recent. */
  retreat(cause: CodeFailure): void;
  /** Replaces the engine with one of the offered code, in a later turn. */
  switchNow(): void;
}
