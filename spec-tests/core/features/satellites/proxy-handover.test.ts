import { expect } from 'chai';
import type { LinkName } from '../../../../core/features/satellites/server/messages.js';
import type { SatelliteGroups } from '../../../../core/features/satellites/engine/groups.js';
import {
  ProxyHandover,
  type ProxyHandoverOptions,
} from '../../../../core/features/satellites/engine/proxy-handover.js';
import { SatelliteTable } from '../../../../core/features/satellites/engine/table.js';

const OLD: LinkName = { nodeId: 1001, run: 7, link: 1 };
const NEW: LinkName = { ...OLD, link: 2 };

/** A table in which node 3 sends for the satellite's old link. */
function tableWith(link: LinkName, parent: number): SatelliteTable {
  const table = new SatelliteTable();
  table.attach({ ...link, parent, name: 'satellite', address: '', sinceMs: 0 });
  table.proxies.take(OLD, { proxyNode: 3, proxyRun: 30 });
  return table;
}

/** The links that node 3 releases when a ring with this table is activated. */
function releasedWith(table: SatelliteTable): LinkName[] {
  const released: LinkName[] = [];
  const groups: Partial<SatelliteGroups> = { close: () => undefined, open: () => 1, unsupportedMembers: [] };
  const participants = new Map([1, 2, 3].map((node) => [node, { run: 10 * node }]));
  const options = {
    nodeId: 3,
    groups,
    table: () => table,
    participants: () => participants,
    finish: (link: LinkName) => released.push(link),
    tell: () => undefined,
  };
  new ProxyHandover(options as unknown as ProxyHandoverOptions).activated(true, true);
  return released;
}

describe('the ring node that sends for a satellite', () => {
  it('keeps the current link in a new ring', () => {
    expect(releasedWith(tableWith(OLD, 3))).to.deep.equal([]);
  });

  it('releases an old link again if a merge has undone the release', () => {
    const [majority, alone] = [tableWith(NEW, 1), tableWith(NEW, 1)];
    alone.proxies.release(OLD, 3);
    const merged = SatelliteTable.merged([
      { nodes: [1, 2], state: majority },
      { nodes: [3], state: alone },
    ]);
    expect(releasedWith(merged)).to.deep.equal([OLD]);
  });
});
