import type { ResultCode } from 'chorale/sdk/agents';
import type { ProgramDoubt } from 'chorale/sdk/internal';
import type { Resource } from '../configuration/types.js';

/** One action of one resource. */
export interface AgentCall {
  readonly resource: Resource;
  readonly action: 'start' | 'stop' | 'status' | 'recover' | 'reconfig' | 'migrate';
  readonly depth: number;
  /** The agent is told this limit; the caller enforces it. 0: none. */
  readonly timeoutMs: number;
  /** The resource's other running instances on this node. */
  readonly references: number;
  /** A `status` that finds out whether the resource runs at all. */
  readonly isProbe?: boolean;
  /** The name of the node to migrate to. */
  readonly target?: string;
  /** For `start` and probes: called when the resource's program has died. */
  readonly checkSoon?: () => void;
}

export interface AgentResult extends ResultCode {
  /** The way in which the agent ended, with the agent's own reason. */
  readonly text: string;
  /** A probe has succeeded, but this check has never said "not running" on this node. */
  readonly isUnproven?: boolean;
}

/** Runs agents. A simulation implements this interface, and `agents/installed.ts` does it with processes. */
export interface ResourceAgents {
  /** The reason why the program of a started resource may not be running. */
  doubtAbout?(resource: Resource): ProgramDoubt | undefined;
  /** `done` is called once, and also after the returned function has killed the agent. */
  run(call: AgentCall, done: (result: AgentResult) => void): () => void;
}

export type Outcome = { readonly ok: true } | { readonly ok: false; readonly reason: string };

/**
 * - `unproven`: all checks succeed, but one of them may do so always.
 * - `mixed`: a part is here, so the service must be stopped before it starts anywhere.
 * - `dead`: nothing runs, but a start may have left something.
 * - `unclear`: nothing was found, and an agent has failed.
 * - `dependent`: likewise, but a successful stop settles it. That agent may need a resource that is stopped, such as the file system
 *   with its configuration, or it is rgmanager's own for scripts.
 */
export type Presence = 'running' | 'unproven' | 'stopped' | 'mixed' | 'dead' | 'unclear' | 'dependent';

/** `isStillRunning`: the machine is known to run on this node as before. Otherwise its state is unknown on both nodes. */
export type Migration =
  | { readonly ok: true }
  | { readonly ok: false; readonly reason: string; readonly isStillRunning: boolean };

export interface RunnerEvents {
  /** A running service has failed beyond local repair. Its checks have ended, and it awaits `stop`. */
  failed(service: string, reason: string): void;
  /** A non-critical subtree was given up, or all are running again. A stop clears the flag without this event. */
  partial(service: string, isPartial: boolean): void;
}
