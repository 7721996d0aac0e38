import { MANAGERS } from './history.js';

export interface Regression {
  readonly name: string;
  readonly history: string;
  /** The node that has the work after the last step, before any repair. */
  readonly owner?: number;
}

/** Histories about the power of the hosts, and about the managers' requests. The mutations use them too. */
export const POWER_HISTORIES = {
  'two pauses in a backup cut no power':
    'majority 3 reboot amf 20 1 leases init: start 1 9000, hang 2 900, thaw 2 1500, hang 3 900, thaw 3 settle',
  'a node that is silent twice keeps its power':
    'majority 3 reboot amf 20 1 leases init: start 1 9000, cut 3 900, heal 3 4000, cut 3 900, heal 3 settle',
  'a reboot that costs quorum ends with the node on': 'majority 3 reboot amf 20 1 leases: stop 3 3000, fence 1 settle',
  'dual supplies come on again without quorum': 'majority 3 dual amf 20 1 leases: fence 3 50, power 2 settle',
  'an executor that is stopped finishes its reboot': 'majority 5 reboot amf 20 1: fence 5 1000, stop 1 settle',
  'a node without quorum completes the reboot of an executor that has crashed':
    'majority 3 reboot amf 20 1: fence 3 2000, power 1 settle',
  'a node is switched on when its device works again':
    'majority 3 reboot amf 20 1: stop 3 3000, fence 1 2000, break 1 10000, heal 1 settle',
  'the vote of a node that is being switched off fences no other':
    'majority 3 dual amf 20 1 leases: fence 2 50, kill 3 settle',
  'a killed daemon does not hasten the fencing of a silent node':
    'ffsplit 4 fabric amf 20 2325 leases init: hang 4 5, kill 3 3258, break 3 10000',
  'a node is spared that returns while its agent waits for the device':
    'lms 4 reboot amf 20 1: hang 2 5, hang 3 5, hang 4 6000, thaw 4 settle',
  'a machine stays off that the operator has switched off during its reboot':
    'majority 3 reboot amf 20 1: fence 3 4000, ack 3 10000',
  'a pair without wait_for_all does not fence in a loop': 'cman_pair 2 reboot rgmanager 20 1: split 2 settle',
  'a failed stop leads to fencing although the first executor has no manager':
    'majority 3 off rgmanager 20 1 voter: jam 2 5, drain 2 settle',
  'an absent node outside the domain is fenced for its failed stop':
    'majority 3 off rgmanager 20 1 clean_start: break 1 5, jam 1 5, stop 1 5000, power 2 5, power 3 5, heal 1 5, start 2 5, start 3 settle',
};

/** Shortened histories that once had a violation. */
export const REGRESSIONS: readonly Regression[] = [
  ...Object.entries(POWER_HISTORIES).map(([name, history]) => ({ name, history })),
  {
    name: 'the work waits for the operator if a victim is off, and its device has never answered before',
    history: 'ffsplit 4 reboot amf 20 20009: break 4 9846, cut 3 10000, kill 4 54, stop 2 10000, wipe 4 8840',
  },
  {
    name: 'a node may lose quorum while its agent is being launched',
    history:
      'ffsplit 4 reboot amf 20 779: power 1 14115, drain 2 242, start 1 274, hang 3 234, split 3 64, ack 3 4, ack 3 2044, stop 2 50, kill 1 1141, heal 3 1329',
  },
  ...['rgmanager 20 1', 'amf 20 1 whole file=cman'].map((setting) => ({
    name: `the victim of such a pair does not fence the survivor when it boots, with ${setting.split(' ')[0]}`,
    history: `cman_pair 2 reboot ${setting}: split 2 settle`,
    owner: 1,
  })),
  {
    name: 'a node that lacks the latest definitions fences a peer that it has seen fail',
    history: 'two_node 2 reboot amf 20 30031 whole file=pcs: jam 1 5, stop 1 10123, drain 1 10000, power 2 settle',
  },
  {
    name: 'one node of such a pair starts alone after a power cut of both, also after an earlier fencing',
    history: 'cman_pair 2 reboot rgmanager 20 1: hang 2 settle, power 1 5, power 2 5, start 1 settle',
    owner: 1,
  },
  {
    name: 'the next daemon of an executor that has crashed completes its reboot',
    history: 'two_node 2 reboot amf 20 1: fence 2 2000, power 1 5, start 1 45000',
    owner: 1,
  },
  {
    name: 'a restarted daemon stops its old copy before it opens its port',
    history: 'majority 3 fabric rgmanager 5000 1: kill 1 10000, start 1 10000',
  },
  {
    name: 'a node that has missed the return of another starts no second copy',
    history: 'lms 3 off rgmanager 20 1: stop 2 10000, cut 3 10000, start 2 10000, stop 1 10000, hang 2 10000',
  },
  {
    name: 'a node whose service fails to stop at a shutdown is fenced',
    history: 'majority 3 off rgmanager 20 1: jam 1 5, stop 1 5',
  },
  {
    name: 'the watchdog resets a node that hangs during a planned stop',
    history: 'majority 3 watchdog amf 5000 1: stop 1 1500, hang 1 5',
  },
  {
    name: 'a quorate survivor fences, although it was a victim before',
    history: 'ffsplit 2 off amf 20 1: break 1 5, cut 1 10000, heal 1 5, break 1 10000, hang 2 10000',
  },
  {
    name: 'a node notices its closed port when nobody remembers the fencing',
    history: 'ffsplit 2 fabric amf 20 1: cut 1 10000, power 2 10000',
  },
  {
    name: 'a new disk does not get a node in maintenance fenced',
    history: 'majority 3 off rgmanager 20 1: stop 1 3000, stop 2 3000, wipe 2 5, start 2 5',
  },
  {
    name: 'a failed stop ends with the reboot of a node that nobody could fence',
    history: 'tie 2 off rgmanager 20 139: jam 1 50, stop 1 1727, power 1 2353, start 1 5',
  },
  {
    name: 'the work leaves a fenced node that stays on the ring',
    history: 'majority 3 fabric rgmanager 20 1: jam 1 5, drain 1 5',
  },
  {
    name: 'a failed stop leads to fencing also after all daemons have restarted',
    history: 'lms 2 off rgmanager 20 1: stop 2 3000, jam 1 5, stop 1 3000, start 1 5, start 2 5',
  },
  {
    name: 'a node that was reset after a failed stop is not fenced again',
    history: 'lms 2 watchdog rgmanager 5000 1: jam 1 5, drain 1 settle',
  },
  {
    name: 'a node with an open port enters again after a merge has brought back its fencing',
    history:
      'lms 3 fabric amf 5000 1050: drain 2 4, kill 3 15561, kill 1 10000, stop 2 60, start 1 10000, hang 1 15393, start 3 12385',
  },
  {
    name: 'work waits for a running node that a merge calls fenced',
    history:
      'lms 3 fabric amf 5000 4408: stop 2 settle, cut 3 10000, start 2 46, stop 1 10000, hang 2 10000, heal 3 10000',
  },
  {
    name: 'startup fencing relies on the watchdogs that any node knows',
    history:
      'ffsplit 4 watchdog amf 20 4452: stop 2 5, stop 4 settle, cut 1 3731, wipe 2 42, start 2 10731, kill 2 296, kill 3 5, kill 2 15457, kill 4 5, kill 1 1092, stop 3 6, start 2 4, start 1 1933, start 4 358, start 1 10000',
  },
  {
    name: 'a watchdog ends a failed stop also after all daemons have restarted',
    history:
      'majority 3 watchdog rgmanager 20 1: jam 1 5, stop 1 2000, cut 1 5, power 2 5, power 3 5, start 2 5, start 3 settle',
  },
  {
    name: 'a probe after fabric fencing does not end the record of a failed stop',
    history: 'majority 3 fabric rgmanager 5000 2555: jam 1 5, split 1 settle, start 1 4298, heal 1 settle',
  },
  {
    name: 'a node whose stop fails is spared if the others need its vote',
    history: 'majority 3 off amf 20 1: stop 3 settle, jam 1 5, kill 1 5, start 1 settle',
    owner: 1,
  },
  ...['majority 3 off', 'majority 3 watchdog', 'majority 5 reboot'].map((cluster) => ({
    name: `an application outlasts the restart of a switch: ${cluster}`,
    history: `${cluster} amf 20 1 leases: outage 1 settle, outage 2 settle`,
  })),
  ...['off amf 20 1719', 'reboot amf 20 32'].map((setting) => ({
    name: `a majority that keeps quorum in an outage fences an owner that returns too late: ${setting}`,
    history: `majority 3 ${setting}: outage 1 settle`,
    owner: 2,
  })),
  ...MANAGERS.map((manager) => ({
    name: `a handover of ${manager} does not wait for the fencing of another node`,
    history: `majority 5 off ${manager} 5000 1: break 5 0, drain 1 4000, hang 5 20000`,
    owner: 2,
  })),
  {
    name: 'a service moves after a failed stop if its node leaves just after its fabric fencing',
    history: 'majority 4 fabric rgmanager 20 201: jam 1 1751, power 2 2669, stop 1 215, start 2 settle',
  },
  {
    name: 'a service moves on from a node that cannot ask for its fabric port before the start',
    history: 'ffsplit 4 fabric rgmanager 20 1033: break 2 1361, outage 1 settle',
  },
  ...[
    'disk 2 dual rgmanager 5000 1525: kill 1 6, start 1 1655, stop 2 4085, hang 1 14270, thaw 1 1750, start 2 272, cut 1 15361, heal 1 settle',
    'cman_pair 2 dual rgmanager 20 1582: break 1 5, cut 1 10000, heal 1 5, break 1 10000',
    'two_node 2 dual rgmanager 5000 1500: break 1 5, cut 1 10000, heal 1 5, break 1 10000',
  ].map((history) => ({
    name: `a node is spared that returns while a retry asks for its second supply: ${history.split(' ')[0]}`,
    history,
  })),
  {
    name: 'an executor that loses its power starts no queued agent',
    history: 'lms 3 reboot amf 20 784: cut 3 3443, kill 2 4, outage 3 2858, hang 1 10000',
  },
  {
    name: 'the vote of a victim does not fence its executor, which has crashed in the attempt',
    history: 'majority 3 reboot rgmanager 5000 2065 leases init: fence 2 362, kill 1 10000',
  },
  {
    name: 'an acknowledgement starts the work on a node that has lost quorum and gets no status of its port',
    history: 'ffsplit 2 fabric rgmanager 20 1: break 2 5, split 2 10000, break 1 5, power 1 15000, ack 1 5000',
    owner: 2,
  },
  {
    name: 'that node sees the same if its port is closed, and no second copy results',
    history: 'ffsplit 2 fabric rgmanager 20 1: split 2 10000, break 2 5, break 1 5, power 1 15000, ack 1 5000',
  },
  {
    name: 'a status from a time without quorum does not let a node presume that its port is open',
    history: 'ffsplit 2 fabric rgmanager 20 1: split 2 10000, break 2 5, power 1 15000',
  },
  {
    name: 'one of two nodes does not wait for an attempt of the peer that it has left off',
    history: 'cman_pair 2 reboot amf 5000 4833: kill 1 10609, cut 2 320',
  },
];
