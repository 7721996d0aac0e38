import { expect } from 'chai';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { AmfCluster } from './cluster.js';

describe("AMF: the history's reason for the loss of a registered component", () => {
  async function reasonsAfter(fault: (amf: AmfCluster) => void): Promise<string[]> {
    const amf = await AmfCluster.of({ units: 3 });
    try {
      fault(amf);
      await amf.quiet(15_000);
      const { history } = (amf.ais.cluster.node(2).host.service('amf')!.engine as AmfEngine).supervision;
      return history.events.filter(({ kind }) => kind === 'failed').map(({ reason }) => reason);
    } finally {
      amf.ais.cluster.close();
    }
  }

  it('is its process, if only that has ended', async () => {
    expect(await reasonsAfter((amf) => amf.process('C1').exit())).to.deep.equal([
      'C1 has failed on N1: its process has exited',
    ]);
  });

  it('is its node, if that has crashed', async () => {
    const reasons = await reasonsAfter((amf) => amf.ais.cluster.crash(1));
    expect(reasons).to.include('C1 has failed on N1: the node has left the cluster');
    expect(reasons.join()).not.to.contain('process');
  });
});
