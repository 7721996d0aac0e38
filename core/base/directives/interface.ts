import { directivesOf } from './directive.js';

const knet = { only: 'knet' } as const;
const count = { type: 'u32', zeroIsDefault: true, ...knet } as const;

/** The `totem.interface` sections; stored as `totem.interface.LINK.KEY`. */
export const INTERFACE_DIRECTIVES = directivesOf('totem.interface', {
  linknumber: {
    type: 'u8',
    max: 7,
    default: '0',
    meaning: 'The link that this section configures. Only knet has links other than 0. Not stored in cmap.',
  },
  bindnetaddr: {
    default: "the local node's ring0_addr",
    meaning: 'Network or address to bind to, in a [file without a nodelist](compatibility/openais.md).',
    status: 'ignored',
    note: "The local node's ring0_addr from the nodelist is used instead; remove it.",
  },
  mcastaddr: {
    form: 'address',
    default: 'udp: from cluster_name, 239.192.x.y or ff15::x',
    meaning: 'udp: multicast address of the ring; two clusters on one network need different ones.',
  },
  broadcast: {
    lenient: true,
    field: 'broadcast',
    value: false,
    meaning: 'udp: broadcast to 255.255.255.255 instead of using multicast.',
  },
  mcastport: {
    type: 'u16',
    zeroIsDefault: true,
    field: 'mcastPort',
    value: 5405,
    default: '5405; with knet, plus the link number',
    meaning:
      'UDP and TCP port of the link, the same on every node. udp also uses the port below it, so clusters on one network need ports at least two apart. 0 means the default.',
  },
  ttl: {
    type: 'u8',
    field: 'ttl',
    value: 1,
    meaning: 'udp: time to live of multicast packets. Other transports allow only 1.',
  },
  knet_link_priority: {
    type: 'u8',
    zeroIsDefault: true,
    field: 'priority',
    value: 1,
    meaning:
      'In `passive` mode, the working link with the highest priority is used; 0 means 1. Values above 1 require knet.',
    ...knet,
  },
  knet_ping_interval: {
    field: 'pingIntervalMs',
    value: 0,
    default: 'knet_ping_timeout / 2',
    meaning: 'Milliseconds between heartbeats on the link.',
    ...count,
  },
  knet_ping_timeout: {
    field: 'pingTimeoutMs',
    value: 0,
    default: 'token timeout / knet_pong_count',
    meaning: 'Milliseconds without a heartbeat reply until the link is down; longer just after it has come up.',
    ...count,
  },
  knet_ping_precision: {
    field: 'pingPrecision',
    value: 2048,
    meaning: 'Number of heartbeat replies over which the latency is averaged.',
    ...count,
  },
  knet_pong_count: {
    field: 'pongCount',
    value: 2,
    meaning: 'Heartbeat replies that must precede the one that brings the link up.',
    ...count,
  },
  knet_transport: {
    values: ['udp', 'sctp'],
    default: 'udp',
    refusedValues: { sctp: 'links run over UDP only; write "knet_transport: udp" on every node, or remove the line' },
    meaning: 'Transport protocol of the link.',
    ...knet,
  },
  ringnumber: {
    default: '-',
    meaning: 'The name of `linknumber` in Corosync 2.',
    status: 'ignored',
    note: 'Corosync 3 ignores it, so the section configures link 0; use "linknumber".',
  },
  'member.memberaddr': {
    default: '-',
    meaning: 'A member, in a [file without a nodelist](compatibility/openais.md).',
    status: 'ignored',
    note: 'The nodelist defines the members; remove the member sections.',
  },
});
