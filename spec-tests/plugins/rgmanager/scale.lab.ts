import { expect } from 'chai';
import { domain, element, service } from './cluster.js';
import { useClusters } from './scenario.js';

describe('rgmanager: 200 services of five resources', () => {
  const { create } = useClusters();

  it('start and fail over with each agent run once, and a bounded history', async () => {
    const scripts = (name: string) =>
      [1, 2, 3, 4, 5].map((at) => element('script', { name: `${name}-${at}`, file: `/${name}-${at}` }));
    const names = Array.from({ length: 200 }, (_, at) => `s${at}`);
    const world = create([domain({}, 1), ...names.map((name) => service(name, { domain: 'd' }, ...scripts(name)))]);
    const countOf = (action: string): number => world.calls.filter((call) => call.action === action).length;
    const runsOn = (nodeId: number): number => world.resources.get(nodeId)!.size;
    world.start(1, 2, 3);
    await world.cluster.until(() => runsOn(1) === 1000, 'the starts');
    await world.settle();
    world.killDaemon(1);
    await world.cluster.until(() => runsOn(2) === 500 && runsOn(3) === 500, 'the failover');
    await world.settle();
    expect(['probe', 'start', 'stop'].map(countOf)).to.deep.equal([3000, 2000, 0]);
    expect(world.engine().status.services.filter(({ state }) => state === 'started')).to.have.length(200);
    expect(world.engine().history).to.have.length(500);
  });
});
