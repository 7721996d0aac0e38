import { expect } from 'chai';
import { pairNotice } from '../../../../core/daemon/config/validation/pair.js';
import { ConfigLoader } from '../../../../core/sdk/testing/configured/loader.js';
import { CLUSTER_CONF, FENCE_SERVICE, POWER_SWITCH, TWO_NODE, fileOf } from './pair-cluster.js';

const votequorum = (...lines: string[]): string => `quorum {\nprovider: corosync_votequorum\n${lines.join('\n')}\n}\n`;
const noticeOf = async (text: string): Promise<string | undefined> =>
  pairNotice(await new ConfigLoader(text, undefined).loadFirst());

describe('the check of a file with two nodes', () => {
  it('says which node of an unfenced pair waits, and for what', async () => {
    for (const file of [fileOf(2), fileOf(2, TWO_NODE), fileOf(2, TWO_NODE, FENCE_SERVICE), CLUSTER_CONF])
      expect(await noticeOf(file)).to.match(/on node 2 wait for "chorale fence ack 1"/);
  });

  it('says that both wait if neither has quorum alone', async () => {
    expect(await noticeOf(fileOf(2, votequorum()))).to.match(/^each of the two nodes waits/);
  });

  it('says nothing while a third node joins, which has no vote yet', async () => {
    const withLast = (nodes: number, ...lines: string[]): string =>
      fileOf(nodes, votequorum()).replace(`nodeid: ${nodes}`, ['$&', ...lines].join('\n'));
    expect(await noticeOf(withLast(3, 'quorum_votes: 0', 'state: joining'))).to.equal(undefined);
    for (const file of [
      withLast(3, 'quorum_votes: 0'),
      withLast(3, 'quorum_votes: 0', 'state: leaving'),
      withLast(2, 'state: joining'),
    ])
      expect(await noticeOf(file)).to.match(/^each of the two nodes waits/);
  });

  it('says nothing if something decides between the nodes', async () => {
    const device = votequorum('device {', 'model: net', 'votes: 1', 'net {', 'host: 192.0.2.9', '}', '}');
    for (const file of [fileOf(1), fileOf(3), fileOf(2, TWO_NODE, FENCE_SERVICE, POWER_SWITCH), fileOf(2, device)])
      expect(await noticeOf(file)).to.equal(undefined);
  });
});
