import type { ResultCode } from 'chorale/sdk/agents';
import type { Resource, RmSettings, Service } from '../configuration/types.js';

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
}

export interface AgentResult extends ResultCode {
  /** The way in which the agent ended, with the agent's own reason. */
  readonly text: string;
}

/** Runs agents. A simulation implements this interface, and `agents/installed.ts` does it with processes. */
export interface ResourceAgents {
  /** `done` is called once, and also after the returned function has killed the agent. */
  run(call: AgentCall, done: (result: AgentResult) => void): () => void;
}

export type Outcome = { readonly ok: true } | { readonly ok: false; readonly reason: string };

/**
 * - `mixed`: a part is here, so the service must be stopped before it starts anywhere.
 * - `dead`: nothing runs, but a start may have left something.
 * - `unclear`: nothing was found, and an agent has failed.
 * - `dependent`: likewise, but that agent may need a resource that is stopped, such as the file system with its configuration.
 */
export type Presence = 'running' | 'stopped' | 'mixed' | 'dead' | 'unclear' | 'dependent';

/** `isStillRunning`: the machine is known to run on this node as before. Otherwise its state is unknown on both nodes. */
export type Migration =
  { readonly ok: true } | { readonly ok: false; readonly reason: string; readonly isStillRunning: boolean };

export interface RunnerEvents {
  /** A running service has failed beyond local repair. Its checks have ended, and it awaits `stop`. */
  failed(service: string, reason: string): void;
  /** A non-critical subtree was given up, or all are running again. A stop clears the flag without this event. */
  partial(service: string, isPartial: boolean): void;
}

/**
 * Runs the trees of services on one node. It decides nothing about placement or recovery policy.
 * The operations of a service run one after another. Each calls `done` exactly once, and never before it has returned.
 */
export interface ServiceRunner {
  configure(settings: Pick<RmSettings, 'statusPollMs' | 'statusChildMax'>): void;
  /** Finds out what runs, and changes nothing. If the service `wasStarted` here, a missing agent proves nothing. */
  probe(service: Service, done: (presence: Presence) => void, wasStarted?: boolean): void;
  /** Begins to check a service that already runs: after a probe, or after a migration to this node. */
  adopt(service: Service): void;
  /** Checks begin after a success. After a failure, parts may run: call `stop`. */
  start(service: Service, done: (outcome: Outcome) => void): void;
  /**
   * Waits for the service's running action up to its timeout, or kills it if `isUrgent`. Then it fails the waiting operations, and stops
   * the whole tree. A stop that is already running is joined.
   * A service that was started or adopted is stopped with the tree that it runs with.
   */
  stop(service: Service, done: (outcome: Outcome) => void, isUrgent?: boolean): void;
  /** Ends the checks of a service and leaves it running. */
  release(name: string): void;
  /** A frozen service is not checked. */
  freeze(name: string, isFrozen: boolean): void;
  /** Starts the non-critical subtrees that were given up. The rest keeps running whatever the outcome. */
  convalesce(name: string, done: (outcome: Outcome) => void): void;
  /** After a success the service is released here; the target adopts it. */
  migrate(name: string, target: string, done: (migration: Migration) => void): void;
  /** The first phase of an update: stops what `next` removes or changes. Checks pause. A failure is a failed stop. */
  stopChanged(next: Service, done: (outcome: Outcome) => void): void;
  /** The second phase: starts what is new or changed, and reconfigures. After a failure, call `stop`. */
  startChanged(name: string, done: (outcome: Outcome) => void): void;
  /** Stops all timers; no callback follows. Running agents are left alone. */
  close(): void;
}
