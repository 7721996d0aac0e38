import { YES_NO, directivesOf } from './directive.js';

const own = { own: true, change: 'followed' } as const;
const atStart = { ...own, change: 'next start' } as const;

/** Fields of the `satellites` section, on ring nodes. */
export const SATELLITES_DIRECTIVES = directivesOf('satellites', {
  keyfile: {
    default: 'none; required',
    meaning:
      'File with the master key from which satellite keys are derived, the same on every ring node. This section makes the node accept satellites; see docs/reference/network/satellites.md.',
    ...own,
  },
  second_keyfile: {
    default: 'none',
    meaning: 'File with a master key that is also accepted, during a key rotation.',
    ...own,
  },
  nodeids: {
    default: 'none; required',
    meaning: 'Node ids that satellites may use: numbers and ranges such as `1000-99999`, separated by spaces.',
    ...own,
  },
  refuse: {
    meaning: 'Revoked satellites, which are disconnected and refused; written as in `nodeids`.',
    ...own,
  },
  limit: {
    type: 'u32',
    min: 1,
    max: 10_000,
    field: 'limit',
    value: 1000,
    meaning: 'Maximum number of satellites on this node. Those that lose another parent may exceed it by 20 percent.',
    ...own,
  },
  listen: {
    form: 'address',
    default: "the node's address on the ring",
    meaning: 'Address on which this node listens for satellites.',
    ...atStart,
  },
  port: {
    type: 'u16',
    min: 1,
    field: 'port',
    value: 5420,
    meaning: "TCP port for satellites; must differ from the ring's port.",
    ...atStart,
  },
  beat: {
    type: 'u32',
    min: 100,
    max: 60_000,
    field: 'beatMs',
    value: 1000,
    meaning:
      'Heartbeat interval of a satellite link in milliseconds. The link is closed after three missed heartbeats.',
    ...own,
  },
  lease: {
    type: 'u32',
    default: '3 times the token timeout',
    meaning: 'Milliseconds for which a satellite stays quorate without contact with a quorate parent.',
    ...own,
  },
  gone: {
    type: 'u32',
    default: '1.5 times `lease`',
    meaning:
      'Milliseconds of silence until the cluster declares a satellite gone. At least 1.5 times `lease`, so that the satellite loses quorum first.',
    ...own,
  },
  tail: {
    type: 'u32',
    min: 1,
    max: 256,
    field: 'tailMiB',
    value: 64,
    meaning: 'MiB of recent group messages that this node retains for satellites that are slow or change parents.',
    ...atStart,
  },
});

/** The `satellite` section, on satellites. */
export const SATELLITE_DIRECTIVES = directivesOf('satellite', {
  nodeid: {
    type: 'u32',
    min: 1,
    max: 2_147_483_647,
    default: 'none; required',
    meaning:
      'Node id of this satellite. This section makes the node a satellite instead of a ring member; see docs/reference/network/satellites.md.',
    ...atStart,
  },
  keyfile: {
    default: 'none; required',
    meaning: "File with this satellite's key, from `chorale keygen --satellites`.",
    ...atStart,
  },
  parents: {
    default: 'none; required',
    meaning:
      'Ring nodes to contact first, separated by spaces: `ADDRESS`, or `ADDRESS:PORT` if the port is not 5420. The first that responds announces the others.',
    ...own,
  },
  name: {
    form: 'name',
    default: "the host's name",
    meaning: 'Name that the cluster shows for this satellite.',
    ...atStart,
  },
  prefer: {
    values: YES_NO,
    default: 'no',
    meaning: 'Attach to the first available node of `parents`, instead of the one with the fewest satellites.',
    ...own,
  },
});
