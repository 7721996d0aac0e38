import type { AdvisedTimeouts } from 'chorale/sdk/internal';
import type { ActionDone, Clock, Timer } from 'chorale/sdk/engine';
import type { ComponentConfiguration } from '../configuration/types.js';
import type { LocalCommands } from '../local-commands.js';
import type { Component } from '../model/entities.js';
import { HaState } from '../states.js';

/** The settings that start and stop a component. They are stored as its start record. */
export interface Definition {
  readonly name: string;
  readonly unit: string;
  readonly configuration: ComponentConfiguration;
  readonly environment: Readonly<Record<string, string>>;
  readonly directory: string;
  /** The id of the order that started it. The components of an SU stop in reverse order. */
  readonly life: number;
}

/** The evidence that a component is active on this node. */
export type Evidence =
  /** It has a start record: it was started here, or a probe has found it. */
  | 'recorded'
  /** It has no record, but the cluster had it running under an earlier daemon. */
  | 'assigned'
  | 'unprobed'
  | 'none';

/** A component on this node, with the definition that started it. */
export abstract class Resource {
  evidence: Evidence = 'none';
  /** This engine did not start it. */
  isInherited = false;
  /** It is stopped without an order, until that succeeds. */
  isDraining = false;
  /** It outlasts a loss of quorum, or stops in order after one. See `RetainedUnits`. */
  retention: 'running' | 'stopping' | 'killed' | undefined;
  /** The reason why the last such stop has failed. */
  failure: string | undefined;
  /** Its agent has started it, and has found no fault since. */
  isHealthy = false;
  /** Its agent's advice, if a timeout is not written. */
  advice: AdvisedTimeouts | undefined;
  protected readonly timer: Timer;
  private expired: () => void = () => undefined;
  /** Changes with each interruption, after which the callbacks of earlier work do nothing. */
  private epoch = 0;

  constructor(
    public definition: Definition,
    clock: Clock,
  ) {
    this.timer = clock.timer(() => this.expired());
  }

  /** The time that `drain` may need in a graceful shutdown. */
  abstract get drainTimeoutMs(): number;

  abstract start(done: ActionDone): void;

  /** Carries out an order to terminate, or without `isGentle` to clean up. */
  abstract stop(isGentle: boolean, done: ActionDone): void;

  /** Stops it without an order. */
  abstract drain(isGentle: boolean, done: ActionDone): void;

  /** Applies the settings of a new `definition` to its checks, and suspends them while it is frozen. */
  updateChecks?(isFrozen: boolean): void;

  /** Kills its processes and its action in progress. */
  kill?(): void;

  /** Kills a start that an orderly stop is waiting for. */
  abortStart?(): void;

  /** Drops the callbacks of the work in progress. */
  interrupt(): void {
    this.epoch++;
    this.timer.stop();
  }

  after(delayMs: number, action: () => void): void {
    this.expired = action;
    this.timer.start(delayMs);
  }

  /** Wraps a callback so that it does nothing after the next interruption. */
  current<A extends unknown[]>(callback: (...values: A) => unknown): (...values: A) => boolean {
    const { epoch } = this;
    return (...values) => epoch === this.epoch && callback(...values) !== false;
  }
}

/** `folder` is the directory of the node's configuration. The node must have the component's commands. */
export function definitionOf(component: Component, folder: string, commands: LocalCommands): Definition {
  const { name, unit, state } = component;
  const configuration = commands.of(component)!;
  const { environment, directory } = configuration;
  return {
    name,
    unit: unit.name,
    configuration,
    environment: { ...variablesOf(component, commands), ...environment, SA_AMF_COMPONENT_NAME: name },
    directory: directory.startsWith('/') ? directory : `${folder}/${directory}`,
    life: state.life ?? 0,
  };
}

/** Programs without callbacks get their CSI attributes as environment variables: the first value of each. */
function variablesOf(component: Component, commands: LocalCommands): Record<string, string> {
  const { isAware, unit, configuration } = component;
  if (isAware) return {};
  const works = unit.group.instances.flatMap((instance) => {
    const assignment = unit.state.assignments[instance.name];
    const own = instance.works.filter(({ name }) => assignment?.components[name] === configuration.name);
    return assignment?.ha === HaState.ACTIVE ? own : [];
  });
  const attributes = works.flatMap((work) => commands.attributesOf(component, work));
  return Object.fromEntries(attributes.map(({ name, values }) => [name, values[0] ?? '']));
}
