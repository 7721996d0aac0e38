import type { ClusterConfiguration } from './configuration/types.js';
import type { Proposal } from './loader.js';
import type { Effects } from './model/effects.js';
import { AmfModel } from './model/index.js';
import { Reconfiguration, sameText } from './reconfiguration.js';

/** A node that may run components. */
export interface Serving {
  /** Of its engine. */
  readonly run: number;
  /** Each time that the node begins with nothing has its own. */
  readonly life: number;
  readonly name: string;
}

/** What all nodes know of AMF. */
export class AmfState {
  /** The configuration in use; undefined: nobody has given one. */
  configuration: ClusterConfiguration | undefined;
  /** The one that takes its place, as far as that has to wait. */
  next: ClusterConfiguration | undefined;
  /** Configurations that the members are parsing, the oldest first. */
  proposals: Proposal[] = [];
  model: AmfModel | undefined;
  /** Nodes that may run components. */
  serving = new Map<number, Serving>();
  /** Of orders, calls and times. */
  lastId = 0;

  configure(configuration: ClusterConfiguration, effects: Effects): void {
    const before = this.model?.cluster.all();
    this.configuration = configuration;
    this.model = new AmfModel(configuration, effects);
    if (before === undefined) return;
    const states = new Map<string, object>();
    for (const { name, state } of before) states.set(name, state);
    this.model.restore((name) => states.get(name));
  }

  /** Goes towards the next configuration as far as it can be by now. True: something has changed. */
  reconfigure(effects: Effects): boolean {
    if (this.next === undefined || this.model === undefined) return false;
    const { configuration, leaving, renewed } = new Reconfiguration(this.model, this.next).step();
    const isOther = !sameText(configuration, this.configuration);
    if (isOther) {
      this.configure(configuration, effects);
      for (const unit of this.model.cluster.units()) if (renewed.has(unit.name)) this.model.renew(unit);
    }
    let changed = isOther;
    for (const { name, state } of [...this.model.cluster.units(), ...this.model.cluster.instances.values()]) {
      if ((state.leaves === true) === leaving.has(name)) continue;
      changed = true;
      if (leaving.has(name)) state.leaves = true;
      else delete state.leaves;
    }
    if (leaving.size === 0 && sameText(configuration, this.next)) {
      this.next = undefined;
      effects.log('notice', undefined, 'the new configuration is in use');
    }
    return changed;
  }

  /** All of it as plain data. */
  toJSON(): object {
    const { configuration, next, proposals, serving, lastId, model } = this;
    return { configuration, next, proposals, serving: [...serving], lastId, states: model?.states };
  }

  /** Takes over what `toJSON` gave elsewhere. */
  load(text: string, effects: Effects): void {
    const {
      configuration,
      next,
      proposals = [],
      serving,
      lastId,
      states,
    } = JSON.parse(text) as {
      readonly configuration?: ClusterConfiguration;
      readonly next?: ClusterConfiguration;
      readonly proposals?: Proposal[];
      readonly serving: readonly (readonly [number, Serving])[];
      readonly lastId: number;
      readonly states?: Readonly<Record<string, object>>;
    };
    this.serving = new Map(serving);
    this.lastId = lastId;
    this.next = next;
    this.proposals = proposals;
    if (configuration === undefined) return;
    this.configure(configuration, effects);
    this.model!.restore((name) => states?.[name]);
  }
}
