import { expect } from 'chai';
import { EvidenceTable, UNKNOWN, keyOf, parseEntries } from '../../../plugins/fence/evidence/table.js';

const STORED = String.raw`[["2 n2 7,8 [[\"agent\",\"fence_apc\"],[\"ip\",\"192.0.2.1\"],[\"username\",\"admin\"]]",{"state":"on","version":1798876800000}]]`;

describe('the fence evidence of release 0.6.0', () => {
  // With another key, an upgraded cluster could not fence a node that has lost its power.
  it('still belongs to the same device line', () => {
    const settings = { agent: 'fence_apc', ipaddr: '192.0.2.1', login: 'admin', passwd: 'secret', power_wait: '5' };
    const device = { name: 'pdu', agent: 'fence_apc', parameters: Object.entries(settings) };
    const key = keyOf({ nodeId: 2, name: 'n2', methods: [], unfence: [] }, { device, parameters: [['port', '7,8']] });
    const table = new EvidenceTable();
    table.configure([key], UNKNOWN, parseEntries(STORED));
    expect(table.get(key)).to.deep.equal({ state: 'on', version: 1798876800000 });
  });
});
