import { expect } from 'chai';
import { FENCING_DOCUMENT_KEY } from '../../../core/base/cluster-document.js';
import hostCheck from '../../../plugins/amf/cli/host-check.js';

const SEVERAL = { 'nodelist.node.0.nodeid': 1, 'nodelist.node.1.nodeid': 2, 'quorum.provider': 'corosync_votequorum' };
const LEASES = { ...SEVERAL, 'totem.host_timeout': 500 };
const CASES: [title: string, values: Record<string, string | number | undefined>, warning: RegExp][] = [
  ['accepts one node', {}, /^$/],
  ['accepts leases', LEASES, /^$/],
  ['accepts fencing', { ...SEVERAL, 'service.1.name': 'chorale/fence' }, /^$/],
  ['accepts a quorum device', { ...SEVERAL, 'quorum.device.model': 'net' }, /^$/],
  [
    'warns of devices without the fence service',
    { ...SEVERAL, [FENCING_DOCUMENT_KEY]: '["cluster",{},[]]' },
    /neither/,
  ],
  ['warns of timeouts', SEVERAL, /neither fencing nor leases/],
  ['warns of too few expected votes', { ...LEASES, 'quorum.expected_votes': 1 }, /both sides/],
  ['warns of two_node, which has no leases', { ...LEASES, 'quorum.two_node': 1 }, /both sides/],
  ['warns of a missing quorum provider', { ...LEASES, 'quorum.provider': undefined }, /both sides/],
];

describe("AMF's check of corosync.conf", () => {
  for (const [title, values, warning] of CASES)
    it(title, async () => {
      const keys = (prefix: string): string[] => Object.keys(values).filter((key) => key.startsWith(prefix));
      expect((await hostCheck({ get: (key) => values[key], keys })).warnings.join()).to.match(warning);
    });
});
