import { expect } from 'chai';
import type { FaultyRecords } from '../../support/sim/faulty-records.js';
import { FencedAgents, fileOf } from './fenced-agents.js';

describe('AMF: no second copy of a resource whose state is unknown', () => {
  let lab: FencedAgents;
  beforeEach(() => void (lab = new FencedAgents()));
  afterEach(() => lab.world.cluster.close());

  async function startAll(): Promise<void> {
    lab.startAll();
    await lab.run(8000);
  }

  for (const record of ['intact', 'damaged']) {
    it(`waits for a leftover whose application was renamed during an outage, if its record is ${record}`, async () => {
      await startAll();
      lab.machine(1).fault = (action) => (action === 'stop' ? 1 : undefined);
      for (const id of lab.world.ids) {
        lab.kill(id);
        lab.machine(id).configuration = fileOf('b', { application: 'renamed' });
      }
      const stored = (lab.world.cluster.disk(1).records as FaultyRecords).of('amf');
      if (record === 'damaged') stored.set([...stored.keys()][0]!, '');
      await startAll();
      expect([lab.active, lab.overlaps]).to.deep.equal([['a on 1'], []]);
      lab.powerOff(1);
      await lab.run(20_000, () => lab.active.length > 0);
      expect(lab.active).to.deep.equal(['b on 2']);
    });
  }

  it('kills a start in progress when a stopping node loses quorum', async () => {
    const { cluster } = lab.world;
    for (const machine of lab.machines.values()) machine.configuration = fileOf('a').replace(':2000', ':60000');
    const machine = lab.machine(1);
    machine.fault = (action) => (action === 'start' ? 'hang' : undefined);
    lab.world.behaviour = () => 'fails';
    await startAll();
    void cluster.node(1).host.prepareStop();
    await lab.run(500);
    expect(machine.runningStart).to.not.equal(undefined);
    cluster.partition([1], [2, 3]);
    await cluster.formed(1);
    await lab.run(500);
    expect([machine.runningStart, lab.active]).to.deep.equal([undefined, []]);
  });
});
