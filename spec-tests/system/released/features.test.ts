import { expect } from 'chai';
import { FEATURE_LEVEL, levelOf } from '../../../core/base/features.js';
import { waitingFeaturesOf } from '../../../core/client/protocol/node-versions.js';
import type { NodeView } from '../../../core/client/protocol/overview.js';
import { overview } from '../../core/cli/overviews.js';
import { TestCluster } from '../../core/host/cluster.js';
import { notingPlugin } from '../../core/host/plugins.js';

describe('the table of features', () => {
  const nodesWith = (...views: Partial<NodeView>[]): NodeView[] =>
    overview().nodes.map((node, at) => ({ ...node, ...views[at] }));

  it('keeps the levels that nodes announce', () => {
    expect(levelOf('causalOrder')).to.equal(23);
  });

  it('answers a service before it sends its state', async () => {
    const answers: string[] = [];
    const { plugin } = notingPlugin('asking', 50, {}, ({ sync, context }) => {
      const ask = (step: string) => (): boolean => answers.push(`${step} ${context.ring.supports!('causalOrder')}`) > 0;
      Object.assign(sync, { syncInit: ask('init'), syncProcess: ask('process') });
    });
    const cluster = new TestCluster([1, 2], () => [{ plugin }]);
    cluster.startAll();
    await cluster.formed(1, 2);
    expect([...new Set(answers)]).to.deep.equal(['init false', 'process true']);
    expect(cluster.node(1).host.featureLevelOf(2)).to.equal(FEATURE_LEVEL);
  });

  it('tells builds with the same version apart', () => {
    const nodes = nodesWith(
      { version: '0.7.0', featureLevel: FEATURE_LEVEL },
      { version: '0.7.0', featureLevel: levelOf('causalOrder') - 1 },
      { version: 'Corosync' },
    );
    expect(waitingFeaturesOf(overview({ nodes })).map((one) => [one.version, one.nodes])).to.deep.equal([
      ['0.7', [2, 3]],
    ]);
  });
});
