import { expect } from 'chai';
import { AdminOperation } from '../../../plugins/amf/index.js';
import { B_01_01 } from 'chorale/sdk';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { conditionsOf } from '../../../plugins/amf/warnings.js';
import type { FaultyRecords } from '../../support/sim/faulty-records.js';
import { runAgents } from './agent-run.js';
import { seeds } from '../../support/effort.js';
import { libraries } from '../ais/libraries.js';
import { FencedAgents } from './fenced-agents.js';

describe('AMF: resources that an earlier daemon has left', () => {
  let lab: FencedAgents;
  beforeEach(() => void (lab = new FencedAgents()));
  afterEach(() => lab.world.cluster.close());

  const recordsOf = (id: number) => lab.world.cluster.disk(id).records as FaultyRecords;
  const engineOf = (id: number) => lab.world.cluster.node(id).host.service('amf')!.engine as AmfEngine;
  const warnings = (id = 2): string =>
    conditionsOf(engineOf(id).health(), engineOf(id))
      .map(({ text }) => text)
      .join('\n');
  const unclear = (): number => 4;

  async function start(...active: string[]): Promise<void> {
    lab.startAll();
    await expectActive(...active);
  }

  async function expectActive(...active: string[]): Promise<void> {
    await lab.run(8000);
    expect([lab.active, lab.overlaps]).to.deep.equal([active, []]);
  }

  async function repaired(): Promise<void> {
    const { cluster } = lab.world;
    const amf = await cluster.settled(libraries.amf(cluster.program(2), undefined).initialize({}, B_01_01));
    await cluster.settled(amf.administer(AdminOperation.REPAIRED, 'safAmfNode=1'));
  }

  it('stay on their node with a warning, also after a wrong repair, until the stop succeeds', async () => {
    await start('a on 1');
    lab.machine(1).fault = (action) => (action === 'stop' ? 1 : undefined);
    lab.kill(1);
    await start('a on 1');
    expect(warnings()).to.match(/a of app on 1 may still be active on .*chorale fence node/);
    await repaired();
    await expectActive('a on 1');
    lab.machine(1).fault = () => undefined;
    await expectActive('a on 2');
    expect([warnings(), recordsOf(1).of('amf').size, lab.world.switches]).to.deep.equal(['', 0, []]);
  });

  for (const record of ['missing', 'damaged', 'unreadable'] as const) {
    it(`hold their work with a record that is ${record}, until an operator has stopped them`, async () => {
      await start('a on 1');
      lab.machine(1).fault = unclear;
      lab.kill(1);
      const stored = recordsOf(1).of('amf');
      if (record === 'unreadable') recordsOf(1).trouble = record;
      else if (record === 'missing') stored.clear();
      else stored.set([...stored.keys()][0]!, '');
      await start('a on 1');
      lab.machine(1).active.clear();
      await repaired();
      await expectActive('a on 2');
    });
  }

  it('are found by a probe if all daemons restart without records', async () => {
    await start('a on 1');
    lab.machine(1).fault = (action) => (action === 'stop' ? 1 : undefined);
    for (const id of lab.world.ids) lab.kill(id);
    recordsOf(1).of('amf').clear();
    await start('a on 1');
    expect(warnings()).to.contain('may still be active');
  });

  it('have ended with a reboot, so an unclear probe makes only that node ineligible', async () => {
    await start('a on 1');
    lab.powerOff(1);
    lab.machine(1).fault = unclear;
    await start('a on 2');
    expect(JSON.stringify(engineOf(2).dump())).to.contain('INSTANTIATION_FAILED');
    lab.kill(2);
    await expectActive('a on 3');
  });

  it('hold no work after their node was fenced', async () => {
    await start('a on 1');
    const stored = [...recordsOf(1).of('amf')];
    lab.kill(1);
    await expectActive('a on 2');
    recordsOf(1)
      .of('amf')
      .set(...stored[0]!);
    lab.machine(1).fault = unclear;
    await start('a on 2');
    lab.kill(2);
    await expectActive('a on 3');
  });

  it('do not start where they cannot be recorded', async () => {
    await start('a on 1');
    recordsOf(2).trouble = 'full';
    await lab.shutDown(1);
    await expectActive('a on 3');
    expect(lab.machine(2).calls).not.to.include('start a');
  });

  for (const seed of seeds(48)) {
    it(`never get a second copy under random faults (seed ${seed})`, async () => {
      expect((await runAgents(seed)).violations).to.deep.equal([]);
    });
  }
});
