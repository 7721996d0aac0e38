import { expect } from 'chai';
import { parseHistory } from '../../plugins/fence/search/history.js';
import { replay } from '../../plugins/fence/search/play.js';

/** Histories in which the search has found a violation. */
const HISTORIES = {
  'a node with a fabric device is briefly silent while it starts an application':
    'majority 3 fabric amf 20 6853 leases whole file=init alone: reload 2 117, add 2 182, cut 1 648, heal 1 1500',
  'a node that was given up returns with a snapshot of a ring that has the number and the time of the other half':
    'no_provider 2 none amf 5000 6636 whole file=openais: stop 1 86, split 1 301',
  'a node names a holder of resources from its disk, which has joined by the time that the message arrives':
    'majority 3 none amf 20 163 whole file=pcs: push 1 2, deploy 3 451, stop 3 152, push 3 281, start 3 4, add 1 59, deploy 3 40, ' +
    'cut 1 45, heal 1 1183, push 1 243, stop 2 12, push 3 10000, cut 3 1753, start 2 10000, stop 1 10000, push 1 4, kill 2 10000, ' +
    'remove 1 694, heal 3 56, hang 3 23, loss 2 14793, loss 2 238, start 1 6, kill 1 1129, deploy 3 346, cut 3 1343',
  'a victim boots and votes while the agent that switched it off still runs':
    'cman_pair 2 reboot rgmanager 5000 146 whole file=cman: hang 1 13661, start 1 2457, split 2 592, stop 2 20000',
  'programs start on new nodes without a nodelist, each of which forms a ring of its own first':
    'no_provider 2 none amf 20 1 whole file=openais alone: reload 1 5',
  'an emptied host without a nodelist forms a ring of its own before it joins':
    'no_provider 2 none amf 20 1 whole file=openais alone: stop 1 3000, kill 2 5, start 1 settle, start 2 5000',
  'the restart of a service with effects ends while its node stops':
    'no_provider 2 none amf 5000 4272 whole file=openais: deploy 2 223, stop 1 5, stop 2 6000',
  'a node reloads a cluster.conf while it is cut off, and the others have a later file':
    'majority 5 none amf 5000 32630 whole file=cman alone: cut 3 settle, kill 2 13878, outage 1 383, heal 1 244, push 3 5, push 5 10, heal 3 1911',
  'a node has missed one reload of a cluster.conf, and the next fails':
    'majority 3 fabric rgmanager 20 42022 whole file=cman: deploy 1 7, deploy 3 636, reload 1 2617, cut 1 10000, stop 3 4249, reload 1 16, ' +
    'start 3 356, reload 2 3, heal 1 10000',
  'half of a pair that has served alone is cut off again before its peer has caught up':
    'ffsplit 2 reboot amf 5000 43189 leases whole file=init: push 2 1098, loss 1 2, cut 2 9259, heal 2 2400, loss 1 3000, push 1 ' +
    '6, break 1 321, cut 1 10000, outage 1 2590, deploy 1 818, heal 1 5, kill 1 3683, break 1 10000, remove 1 200, cut 2 10000, ' +
    'remove 2 271, heal 1 2021, remove 1 10000, start 1 57, push 2 23, stop 2 1844, heal 2 1428, remove 2 2347, start 2 2, add 1 ' +
    '322, split 2 11421, ack 2 5, deploy 1 14344, split 1 33, remove 1 2596, heal 2 settle',
  'a fence device fails between the "off" and the "on" of a reboot':
    'two_node 2 reboot amf 20 8643 whole file=pcs: push 1 1310, fence 1 2755, break 1 10000',
};

describe('the whole product keeps its promises', () => {
  for (const [situation, history] of Object.entries(HISTORIES)) {
    it(`when ${situation}`, async () => {
      expect((await replay(parseHistory(history))).violation).to.equal(undefined);
    });
  }
});
