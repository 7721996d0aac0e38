import { directivesOf } from './directive.js';

const own = { own: true, change: 'followed' } as const;
const atStart = { ...own, change: 'next start' } as const;

/** Fields of the `rings` section. */
export const RINGS_DIRECTIVES = directivesOf('rings', {
  name: {
    form: 'name',
    default: 'none; required',
    meaning:
      'Name of this ring: up to 32 letters, digits, dots, hyphens and underscores. This section joins the ring to the other rings of the cluster; see docs/reference/network/several-rings.md.',
    ...atStart,
  },
  keyfile: {
    default: 'none; required',
    meaning:
      'File with the key that authenticates announcements and encrypts the backbone, the same in all rings. `chorale keygen -k FILE` creates it.',
    ...own,
  },
  second_keyfile: {
    meaning: 'File with a key that is also accepted, during a key rotation.',
    ...own,
  },
  wide: {
    default: 'none; required',
    meaning:
      'The groups that span all rings, separated by spaces: names, or prefixes followed by `*`. Give all rings the same list. A new list takes effect in a ring when all its members have it.',
    ...own,
  },
  seed: {
    meaning:
      'Host names or addresses of nodes of other rings, separated by spaces, for networks that multicast does not cross. A node that responds announces the gateways that it knows.',
    ...own,
  },
  listen: {
    default: "all addresses; only the node's own if that is a loopback address",
    meaning:
      "This node's address on the backbone, or a network such as `10.9.0.0/16` that selects it. A node without an address in that network is no gateway until it gets one.",
    ...atStart,
  },
  port: {
    type: 'u16',
    min: 1,
    max: 65_534,
    field: 'port',
    value: 5415,
    meaning: 'UDP port of the announcements, the same in all rings. The backbone uses the next port, on UDP and TCP.',
    ...atStart,
  },
  multicast: {
    field: 'multicast',
    value: true,
    meaning: 'Send and receive announcements by multicast. With `no`, the node finds other rings only through seeds.',
    ...atStart,
  },
  mtu: {
    type: 'u16',
    min: 1280,
    max: 9000,
    field: 'mtu',
    value: 1280,
    meaning: 'Size of the longest IP packet on the backbone. Every path between gateways must carry it.',
    ...atStart,
  },
  token: {
    type: 'u32',
    min: 200,
    max: 600_000,
    field: 'tokenMs',
    value: 3000,
    meaning: "Minimum of the backbone's token timeout in milliseconds. The timeout grows with the measured rotation.",
    ...own,
  },
  'ring.name': {
    form: 'name',
    meaning:
      'Name of a ring of the cluster. One `ring` section for each ring, this one included, defines the majority of all rings.',
    ...own,
  },
  'ring.votes': {
    type: 'u16',
    default: '1',
    meaning: 'Votes of that ring in the majority of all rings.',
    ...own,
  },
});
