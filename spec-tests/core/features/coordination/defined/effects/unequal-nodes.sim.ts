import { expect } from 'chai';
import { EffectWorld } from './effect-world.js';

async function play(scenario: (world: EffectWorld) => Promise<void>): Promise<void> {
  expect((await new EffectWorld(1, scenario).play('effects: all come to an end')).violations).to.deep.equal([]);
}

describe('effects on nodes with unequal settings', () => {
  it('wait after a restore, although the executor had no settings', () =>
    play(async (world) => {
      const { cluster, settings, attempts } = world;
      await world.deploy({ work: { run: ({ wait }) => wait(60_000) } });
      await world.start('work', 'first');
      await cluster.run(300);
      settings.delete(world.engine(1).author!);
      await world.start('work', 'second');
      await cluster.run(1000);
      for (const node of [1, 2, 3]) cluster.crash(node);
      for (const node of [1, 2]) cluster.disk(node).clear();
      settings.clear();
      cluster.start();
      for (const service of ['coordination', 'deployments', 'shop']) {
        await cluster.formed(1, 2, 3);
        await cluster.run(500);
        const { durability } = cluster.node(3).host.service(service)!;
        await cluster.settled(new Promise((done) => durability!.acceptLoss(done)));
      }
      await cluster.run(1500);
      world.expect('they wait', [attempts.length, /add password/.test(world.warnings(1))], [2, true]);
    }));
});
