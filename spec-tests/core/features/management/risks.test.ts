import { expect } from 'chai';
import { risksNow } from '../../../../core/features/management/daemon/risks.js';
import { load } from '../../daemon/config/host.js';

interface Settings {
  readonly mtu?: number;
  readonly links?: readonly number[];
  readonly totem?: string;
  readonly quorum?: string;
}

async function configOf({ mtu = 0, links = [0], totem = '', quorum = '' }: Settings) {
  const nodes = [1, 2, 3].map(
    (id) =>
      `node {\nnodeid: ${id}\nname: n${id}\n${links.map((link) => `ring${link}_addr: 127.0.${link}.${id}\n`).join('')}}\n`,
  );
  const text = `totem {\nversion: 2\ncluster_name: c\nknet_mtu: ${mtu}\n${totem}\n}\nnodelist {\n${nodes.join('')}}
    quorum {\nprovider: corosync_votequorum\n${quorum}\n}\n`;
  return (await load(text, { hostname: 'n1', local: ['127.0.0.1', '127.0.1.1'] })).config;
}

/** The paths to the members have an MTU of 1500, which a node knows only without `knet_mtu`. */
async function risksOf(running: Settings, next: Settings, members = [1, 2, 3]): Promise<string> {
  const isUp = (nodeId: number): boolean => members.includes(nodeId);
  const pathMtu = (nodeId: number): number => (isUp(nodeId) && !running.mtu ? 1500 : 576);
  return risksNow(await configOf(running), await configOf(next), { members, isUp, pathMtu }).join('\n');
}

describe('the risks of a pushed file', () => {
  it('include a fixed MTU that a path is not known to carry', async () => {
    expect(await risksOf({}, { mtu: 1501 })).to.include('link 0 is only known to carry 1500');
    expect(await risksOf({ mtu: 1400 }, { mtu: 9000 })).to.include('link 0 is only known to carry 1400');
    expect(await risksOf({ mtu: 9000 }, { mtu: 9000, links: [0, 1] })).to.include('link 1 is only known');
    expect(await risksOf({}, { mtu: 1400 }, [1, 2])).to.include('only known');
    expect(await risksOf({}, { mtu: 150 })).to.include('at least 576');
  });

  it('do not include a fixed MTU that was discovered, stays, shrinks or is removed', async () => {
    expect(await risksOf({}, { mtu: 1500 })).to.equal('');
    expect(await risksOf({ mtu: 500 }, { mtu: 500 })).to.equal('');
    for (const mtu of [9000, 1400, 0]) expect(await risksOf({ mtu: 9000 }, { mtu }, [1, 2])).to.equal('');
  });

  it('include a delay of join messages with which the next ring would not form', async () => {
    const slow = { totem: 'send_join: 100000' };
    expect(await risksOf({}, slow)).to.include('send_join');
    expect(await risksOf(slow, slow)).to.equal('');
    expect(await risksOf({}, { totem: 'send_join: 80' })).to.equal('');
  });

  it('include a new quorum device that the members would need before it votes', async () => {
    const device = (votes: number): Settings => ({ quorum: `device {\nmodel: net\nvotes: ${votes}\n}` });
    expect(await risksOf({}, device(3))).to.include('3 of 6 votes');
    expect(await risksOf({}, device(2), [1, 2])).to.include('2 of 4 votes');
    expect(await risksOf({}, device(2))).to.equal('');
    expect(await risksOf(device(2), device(2), [1])).to.equal('');
  });
});
