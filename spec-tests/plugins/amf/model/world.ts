import { readConfiguration } from '../../../../plugins/amf/configuration/index.js';
import { AmfModel } from '../../../../plugins/amf/model/index.js';
import type { Component } from '../../../../plugins/amf/model/entities.js';
import type { Call, Order } from '../../../../plugins/amf/model/records.js';
import { CsiFlags, HaState, Transition, nameOf } from '../../../../plugins/amf/states.js';

interface Task {
  readonly text: string;
  readonly component: Component;
  done(ok: boolean): void;
}

/**
 * A cluster whose components do what they are told, one step at a time: `steps` gives what was asked for and done in each, until
 * nothing is left. Names are short: `c1` for the component `c` of unit `U1`.
 */
export class World {
  readonly model: AmfModel;
  readonly timers = new Map<string, number>();
  readonly log: string[] = [];
  /** What these words begin is refused, once each. */
  readonly refused = new Set<string>();
  private ids = 0;
  readonly members = new Map<number, string>();

  /** `more`: settings of the group; `instances`: their names. */
  constructor(model: string, units: number, instances: readonly string[], more: object = {}, components = ['c']) {
    const configuration = {
      nodes: Object.fromEntries(
        range(units).map((i) => [`n${i}`, { autoRepair: true, ...(more as { node?: object }).node }]),
      ),
      applications: {
        A: {
          groups: {
            G: {
              model,
              ...(more as { group?: object }).group,
              units: Object.fromEntries(
                range(units).map((i) => [
                  `U${i}`,
                  {
                    node: `n${i}`,
                    ...(more as { unit?: object }).unit,
                    components: Object.fromEntries(
                      components.map((name) => [
                        name,
                        {
                          category: 'sa_aware',
                          capability: 'x_active_and_y_standby',
                          instantiate: 'start',
                          recovery: 'component_failover',
                          ...(more as { component?: object }).component,
                        },
                      ]),
                    ),
                  },
                ]),
              ),
            },
          },
          instances: Object.fromEntries(
            instances.map((name) => [
              name,
              {
                ...(more as { instance?: Record<string, object> }).instance?.[name],
                ...(more as { everyInstance?: object }).everyInstance,
                work: Object.fromEntries(components.map((type) => [type, { type }])),
              },
            ]),
          ),
        },
      },
    };
    this.model = new AmfModel(readConfiguration(JSON.stringify(configuration), 'world.json'), {
      nextId: () => ++this.ids,
      timer: (key, ms) => void this.timers.set(key, ms),
      log: (_, __, text) => void this.log.push(text),
    });
    this.model.start();
  }

  /** These nodes are there, and no other. */
  nodes(...numbers: number[]): void {
    const before = new Set(this.members.keys());
    this.members.clear();
    for (const number of numbers) this.members.set(number, `n${number}`);
    this.model.members(this.members, (member) => !before.has(member));
    this.model.settle();
  }

  component(short: string): Component {
    return [...this.model.cluster.components.values()].find((one) => shortOf(one) === short)!;
  }

  error(short: string, recovery = 1): void {
    this.model.error(this.component(short), recovery, 'a test says so');
    this.model.settle();
  }

  expire(what: string): void {
    const key = [...this.timers.keys()].find((one) => one.startsWith(what))!;
    this.timers.delete(key);
    this.model.expired(key);
    this.model.settle();
  }

  administer(operation: number, name: string): void {
    this.model.administer(operation as never, name);
    this.model.settle();
  }

  /** Does what is asked for until nothing is; without commands that clean up what a new node may have. */
  steps(): string[] {
    const told: string[] = [];
    for (let tasks = this.tasks(); tasks.length > 0; tasks = this.tasks()) {
      if (told.length > 100) throw new Error(`it goes on for ever: ${told.slice(-5).join(' → ')}`);
      const texts = tasks.map(({ text }) => text).filter((text) => !text.startsWith('first '));
      if (texts.length > 0) told.push(texts.sort().join(', '));
      for (const { text, done } of tasks) done(!this.refused.delete(text.split(' (')[0]!));
      this.model.settle();
    }
    return told;
  }

  /** Does some of what is asked for; `does` says whether it comes out well. */
  step(does: (text: string) => boolean): void {
    for (const { text, done } of this.tasks().slice(0, 2)) done(does(text));
    this.model.settle();
  }

  private tasks(): Task[] {
    return [...this.model.cluster.components.values()].flatMap((component) => {
      const { order, calls, unclean } = component.state;
      const orders = order === undefined ? [] : [this.order(component, order, unclean === true)];
      return [...orders, ...calls.map((call) => this.call(component, call))];
    });
  }

  private order(component: Component, { id, kind }: Order, isFirst: boolean): Task {
    const text = `${isFirst ? 'first ' : ''}${kind.toUpperCase()} ${shortOf(component)}`;
    return { text, component, done: (ok) => this.model.ordered(component.name, id, ok) };
  }

  private call(component: Component, call: Call): Task {
    const { id, flags, ha, works, transition, active, rank, accepted } = call;
    const state = ha === 0 ? 'REMOVE' : accepted ? 'completes QUIESCING' : nameOf(HaState, ha);
    const instances = works.map((work) => /safSi=([^,]+)/.exec(work)![1]!);
    const former = active === undefined || active === '' ? '' : shortOf(this.model.cluster.components.get(active)!);
    const more = [
      nameOf(CsiFlags, flags),
      transition && nameOf(Transition, transition),
      former,
      rank && `rank ${rank}`,
    ].filter(Boolean);
    const text = `${shortOf(component)} ${state} ${[...new Set(instances)].join(' ')} (${more.join(', ')})`;
    return { text, component, done: (ok) => this.model.answered(id, ok, accepted) };
  }
}

export function range(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

/** `c1`. */
function shortOf({ configuration, unit }: Component): string {
  return `${configuration.name}${unit.configuration.name.slice(1)}`;
}
