import { expect } from 'chai';
import { Random } from '../../../../core/sdk/testing/random.js';
import { AdminOperation, AdminState, HaState, Presence } from '../../../../plugins/amf/states.js';
import { seeds } from '../../../support/effort.js';
import { World, range } from './world.js';

const MODELS = ['2n', 'nplusm', 'nway', 'nwayactive', 'noredundancy'] as const;
const SEEDS = seeds(2000);

/** A cluster of any shape, with what happens to it: the same for the same seed. */
class Story {
  readonly world: World;
  readonly told: string[] = [];
  private readonly random: Random;
  private readonly model: (typeof MODELS)[number];
  private readonly units: number;

  constructor(seed: number) {
    const random = (this.random = new Random(seed, 'amf'));
    this.model = random.pick(MODELS);
    this.units = random.between(2, 5);
    const instances = range(random.between(1, 4)).map((i) => `S${i}`);
    const maxActive = random.pick([1, 2, 4]);
    const group = {
      active: Math.max(1, Math.ceil(instances.length / maxActive)),
      standby: random.between(1, 2),
      maxActive,
      maxStandby: random.pick([2, 4]),
      autoAdjust: random.chance(0.3),
      autoRepair: random.chance(0.8),
      restartMax: random.between(0, 2),
      unitRestartMax: random.between(0, 1),
    };
    const dependsOnFirst = instances.length > 1 && random.chance(0.3);
    const more = {
      group,
      unit: { failover: random.chance(0.3) },
      component: { recovery: random.pick(['component_restart', 'component_failover']) },
      everyInstance: { active: 2, standby: 2 },
      instance: dependsOnFirst ? { S2: { dependencies: { S1: { tolerance: random.pick([0, 1000]) } } } } : {},
    };
    const components = random.chance(0.5) ? ['c'] : ['c', 'd'];
    this.world = new World(this.model, this.units, instances, more, components);
    this.world.nodes(...range(this.units));
    this.settle();
  }

  run(): void {
    for (let i = 0; i < 12; i++) {
      this.happens();
      this.check();
      // Often something else happens before all is done.
      for (let step = this.random.below(6); step > 0; step--) {
        this.world.step((text) => this.random.chance(0.9) || /CLEANUP/.test(text));
        this.check();
      }
    }
    this.world.nodes(...range(this.units));
    // What failed before is given up now, and repaired.
    this.settle();
    for (const one of this.world.model.cluster.all()) {
      if ('admin' in one.state) one.state.admin = AdminState.UNLOCKED;
    }
    for (const unit of this.world.model.cluster.units) this.repaired(unit.name);
    // The model has not seen the unlocking; this has it look at everything.
    this.world.nodes(...range(this.units));
    this.settle();
    this.complete();
  }

  private happens(): void {
    const { random, world } = this;
    const components = [...world.model.cluster.components.values()];
    const units = [...world.model.cluster.units];
    const instances = [...world.model.cluster.instances.values()];
    const what = random.below(10);
    if (what < 4) {
      const component = random.pick(components);
      const recovery = random.between(1, 5);
      this.told.push(`${component.name}: error, recovery ${recovery}`);
      world.model.error(component, recovery, 'a test says so');
    } else if (what < 6) {
      const there = range(this.units).filter(() => random.chance(0.7));
      this.told.push(`nodes ${there.join(' ')}`);
      world.nodes(...there);
    } else if (what < 7 && world.timers.size > 0) {
      const key = random.pick([...world.timers.keys()]);
      this.told.push(`timer ${key}`);
      world.expire(key);
    } else {
      const operation = random.pick(Object.values(AdminOperation));
      const { name } = random.pick([...units, ...instances, ...units.map(({ group }) => group)]);
      this.told.push(`operation ${operation} on ${name}`);
      try {
        world.model.administer(operation, name);
      } catch (error) {
        if ((error as Error).name !== 'SaError') throw error;
      }
    }
    world.model.settle();
  }

  private repaired(unit: string): void {
    try {
      this.world.model.administer(AdminOperation.REPAIRED, unit);
    } catch (error) {
      if ((error as Error).name !== 'SaError') throw error;
    }
  }

  /** Until nothing is asked for, and no time is awaited that something waits for. */
  private settle(): void {
    for (let i = 0; i < 20; i++) {
      this.world.steps();
      const waits = [...this.world.timers.keys()].find((key) => /^(attempt|adjust|tolerance)/.test(key));
      if (waits === undefined) return;
      this.world.expire(waits);
    }
  }

  /** What holds at any moment. */
  private check(): void {
    const { model, members } = this.world;
    const { cluster } = model;
    // A node that has loaded the state goes through all applications, and must find nothing that was left undone.
    const settled = JSON.stringify(model.states);
    model.members(members, () => false);
    model.settle();
    if (JSON.stringify(model.states) !== settled) expect.fail('a second pass has changed the model');
    for (const instance of cluster.instances.values()) {
      for (const { name } of instance.works) {
        const holders = [...cluster.components.values()].filter(({ state }) => state.held[name] === HaState.ACTIVE);
        const asked = [...cluster.components.values()].filter(({ state }) =>
          state.calls.some(({ works, ha }) => ha === HaState.ACTIVE && works.includes(name)),
        );
        const most = this.model === 'nwayactive' ? instance.configuration.active : 1;
        const active = new Set([...holders, ...asked]);
        expect(active.size, `${[...active].map((one) => one.name).join(' and ')} work on ${name}`).to.be.at.most(most);
      }
    }
    for (const unit of cluster.units) {
      const states = unit.assignments.filter(([, { ends }]) => !ends).map(([, { ha }]) => ha);
      const isBoth = states.includes(HaState.ACTIVE) && states.includes(HaState.STANDBY);
      if (this.model === 'nplusm' || this.model === '2n')
        expect(isBoth, `${unit.name} works and stands by`).to.equal(false);
      const active = states.filter((ha) => ha === HaState.ACTIVE).length;
      expect(active, `${unit.name} works on`).to.be.at.most(unit.group.configuration.maxActive);
    }
  }

  /** What holds when all is well again, and quiet. */
  private complete(): void {
    const { model } = this.world;
    for (const unit of model.cluster.units) expect(unit.presence, unit.name).to.equal(Presence.INSTANTIATED);
    const [group] = [...model.cluster.groups];
    expect(model.isStable(group!), 'nothing is under way').to.equal(true);
    const { maxActive } = group!.configuration;
    const room = this.model === 'noredundancy' ? this.units : this.units * Math.min(maxActive, group!.instances.length);
    const possible = this.model === '2n' ? maxActive : room;
    const active = group!.instances.filter((one) => one.holders(HaState.ACTIVE).length > 0);
    expect(active.length, 'instances that are worked on').to.be.at.least(Math.min(group!.instances.length, possible));
  }
}

describe('AMF: what always holds', function () {
  this.timeout(300_000);

  it(`in ${SEEDS.length} clusters to which anything happens`, () => {
    for (const seed of SEEDS) {
      let story: Story | undefined;
      try {
        story = new Story(seed);
        story.run();
      } catch (error) {
        const { message } = error as Error;
        (error as Error).message = `seed ${seed}: ${message}\n${(story?.told ?? []).join('\n')}`;
        throw error;
      }
    }
  });
});
