import { expect } from 'chai';
import { FEATURE_LEVEL, levelOf } from '../../core/base/features.js';
import { waitingFeaturesOf } from '../../core/protocol/node-versions.js';
import type { NodeView } from '../../core/protocol/overview.js';
import { overview } from '../cli/overviews.js';
import { TestCluster } from '../host/cluster.js';
import { notingPlugin } from '../host/plugins.js';

describe('the table of features', () => {
  const nodesWith = (...views: Partial<NodeView>[]): NodeView[] =>
    overview().nodes.map((node, at) => ({ ...node, ...views[at] }));

  it('keeps the levels that nodes announce', () => {
    expect([levelOf('serviceNames'), levelOf('featureLevels')]).to.deep.equal([18, 19]);
  });

  it('answers a service before it sends its state', async () => {
    const answers: string[] = [];
    const { plugin } = notingPlugin('asking', 50, {}, ({ sync, context }) => {
      const ask = (step: string) => (): boolean =>
        answers.push(`${step} ${context.ring.supports!('featureLevels')}`) > 0;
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
      { version: '0.5.0', featureLevel: FEATURE_LEVEL },
      { version: '0.5.0', featureLevel: levelOf('storedApplications') },
      { version: '0.4.0' },
    );
    expect(waitingFeaturesOf(overview({ nodes }))).to.deep.equal([
      { version: '0.5', nodes: [3], features: ['service deploy', 'stored applications'] },
      { version: '0.5', nodes: [2, 3], features: ['idempotency keys'] },
    ]);
  });
});
