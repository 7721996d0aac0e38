import { expect } from 'chai';
import { acceptLoss } from '../../../../core/daemon/accept-loss.js';
import { durableMetrics } from '../../../../core/daemon/monitoring/http/plugin-answers.js';
import { pluginViews } from '../../../../core/daemon/monitoring/overview/plugin-views.js';
import { JournalCluster } from './journal-cluster.js';

describe("the operator's view of a durable service", () => {
  let cluster: JournalCluster;
  beforeEach(async () => {
    cluster = new JournalCluster({ nodes: [1, 2, 3] });
    await cluster.together(1, 2, 3);
  });
  afterEach(() => cluster.close());

  const views = () => pluginViews(cluster.node(1).host.services);
  const metric = (name: string) =>
    durableMetrics(cluster.node(1).host.services).find((one) => one.name === `chorale_durable_${name}`)!.samples;
  const accept = (service: string): Promise<string> =>
    cluster.settled(acceptLoss(cluster.node(1).host, service).catch((error: Error) => `refused: ${error.message}`));

  async function leaveOneNode(): Promise<void> {
    cluster.crash(2);
    cluster.crash(3);
    await cluster.together(1);
  }

  it('has no lines while nobody has used it, even if it waits', async () => {
    expect(views()).to.deep.equal([]);
    await leaveOneNode();
    expect(views()).to.deep.equal([]);
    expect(metric('serving')).to.deep.equal([[{ service: 'journal' }, 0]]);
  });

  it('shows the revision and the voters', async () => {
    const { revision } = await cluster.append(1, 'a');
    const value = `revision ${revision}, stored on a majority of nodes 1 2 3`;
    await cluster.run(10);
    expect(views()).to.deep.equal([
      { service: 'journal', fields: [{ name: 'durable', value }], warnings: [], commands: [] },
    ]);
    expect(metric('revision')).to.deep.equal([[{ service: 'journal' }, revision]]);
  });

  it('names the command that ends a wait, which is refused at other times', async () => {
    await cluster.append(1, 'a');
    expect(await accept('journal')).to.match(/^refused: .*it is serving/);
    expect(await accept('other')).to.match(/^refused: .*no durable service "other" \(it has: journal\)/);
    await leaveOneNode();
    expect(views()[0]!.warnings.join()).to.match(/waiting for nodes 2, 3.*chorale accept-loss journal$/);
    expect(await accept('journal')).to.match(/^service journal serves again/);
    expect(views()[0]!.warnings).to.deep.equal([]);
  });
});
