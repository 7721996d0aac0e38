import { expect } from 'chai';
import type { ClusterConfig } from '../../../core/daemon/config/model.js';
import { LinkKeys } from '../../../core/daemon/cmap/link-keys.js';
import type { LinkReadings } from '../../../core/daemon/machine/machine-store.js';
import { ownStatistics } from '../../../core/totem/knet/status.js';
import { Handling } from '../../../core/totem/knet/traffic.js';
import { StatisticsMap } from '../../../core/services/cmap/index.js';
import { FakeClock } from '../../support/fake-clock.js';

const KEY = 'stats.knet.node2.link1.up_count';

const withLinks = (...links: number[]): ClusterConfig => {
  const nodes = [{ nodeId: 1 }, { nodeId: 2 }];
  return { totem: { links: links.map((link) => ({ link })) }, nodes, localNode: nodes[0] } as unknown as ClusterConfig;
};

describe('cmap: the statistics of links', () => {
  it('count from 0 again when they were cleared, and for a link that was taken out and put in again', () => {
    let upCount = 5;
    const readings: LinkReadings = {
      status: [],
      handling: new Handling(),
      statistics: () => ({ ...ownStatistics({ packets: 0, bytes: 0 }), upCount }),
    };
    const statistics = new StatisticsMap(new FakeClock(), () => undefined);
    const read = (): number => new DataView(statistics.get(KEY)!.bytes.slice().buffer).getUint32(0, true);
    const keys = new LinkKeys(statistics, () => readings);
    keys.publish(withLinks(0, 1));
    expect(read()).to.equal(5);
    keys.clear();
    upCount = 6;
    expect(read()).to.equal(1);
    keys.publish(withLinks(0));
    expect(statistics.get(KEY)).to.equal(undefined);
    upCount = 1;
    keys.publish(withLinks(0, 1));
    expect(read()).to.equal(1);
  });
});
