import { defineConditions } from '../../../base/conditions.js';

export const RINGS = defineConditions({
  'rings-majority-lost': {
    severity: 'critical',
    text: 'this side lacks the majority of all rings: {votes} of {needed} votes needed',
    notes:
      'Wide groups continue, but programs [must not lead](network/several-rings.md#the-majority-of-all-rings) here.',
  },
  'rings-sections-differ': {
    severity: 'critical',
    text: 'the ring sections differ on nodes of ring {names}, so two sides may see a majority: make them equal',
    notes: 'This is normal during a change.',
  },
  'rings-none-found': {
    severity: 'warning',
    text: 'no other ring has been found: check rings.seed, or whether multicast passes between the rings',
    notes: 'Announcements do not cross routers.',
  },
  'rings-no-address': {
    severity: 'warning',
    text: 'this node has no address in rings.listen, and its ring reaches no other: check rings.listen and the gateways',
    notes: 'The network is wrong, or its nodes are down.',
  },
  'rings-unreachable': {
    severity: 'warning',
    text: 'ring {names} cannot be reached: check its daemons, the line, and firewalls for rings.port',
    notes: 'If it is retired, remove its section; the warning ends after an hour.',
  },
  'rings-off-backbone': {
    severity: 'warning',
    text: 'ring {names} replies but is not on the backbone: if that lasts, open the port after rings.port, and check rings.mtu',
    notes: 'A few seconds are normal.',
  },
  'rings-gateway-absent': {
    severity: 'warning',
    text: 'gateway {nodes} of this ring is not on the backbone: if that lasts, check its network in rings.listen and its firewall',
    notes: 'The ring has no standby.',
  },
  'rings-path-relayed': {
    severity: 'warning',
    text: 'the backbone relays around broken paths (gateways {paths}): check routes and firewalls',
    notes:
      'A third gateway [relays](network/several-rings.md#across-a-wan) between these. Its lines carry their traffic too.',
  },
  'rings-line-broken': {
    severity: 'warning',
    text: 'the line between ring {one} and ring {other} is broken (gateways {nodes}): every gateway must reach every other, so check routes and firewalls',
    notes:
      'These gateways have not reached each other for 12 s, while a third reaches both. One side is usually [left ' +
      'out](network/several-rings.md#across-a-wan).',
  },
  'rings-stalled': {
    severity: 'warning',
    text: 'wide messages have not moved for {seconds} s: if that lasts, check the gateways of all rings and the lines between them',
    notes: 'A [pause](network/several-rings.md#pauses) after a failure is normal.',
  },
  'rings-slow': {
    severity: 'warning',
    text: 'ring {names} is slow, and holds back the senders of wide messages: see its status',
    notes: 'Only gateways show this. Look for packet loss or CPU starvation.',
  },
  'rings-without-vote': {
    severity: 'warning',
    text: 'ring {names} has no vote in the majority: add a ring section for it on all nodes and reload',
    notes: 'Its wide groups work.',
  },
  'rings-node-excluded': {
    severity: 'warning',
    text: 'node {node} takes no part in wide groups: {reason}',
    notes: 'Its programs cannot join them.',
  },
  'rings-peer-refused': {
    severity: 'warning',
    text: '{refusal}',
    notes: 'It reads `node … of ring "…" is refused` or `refuses this node`, followed by the cause.',
  },
  'rings-wide-list-pending': {
    severity: 'warning',
    text: "this node's rings.wide is not in force yet: {obstacle}",
    notes: 'The named nodes lack the [new list](network/several-rings.md#the-list-of-wide-groups).',
  },
  'rings-wide-list-differs': {
    severity: 'warning',
    text: 'ring {names} has another list of wide groups, so only the common names reach it: set the same rings.wide and reload',
    notes: 'This is normal during a change.',
  },
  'rings-vote-withheld': {
    severity: 'warning',
    text: "this part of the ring is quorate but lacks the ring's vote: {obstacle}",
    notes: 'Another part may be quorate too. Restore or remove the missing nodes.',
  },
  'rings-seed-unresolved': {
    severity: 'warning',
    text: 'the seed {name} has no IPv{family} address ({cause}): correct rings.seed or the name server',
    notes: 'The node repeats the lookup by itself.',
  },
  'rings-gateway-failed': {
    severity: 'warning',
    text: 'this node cannot be a gateway: {cause}',
    notes: 'The ring depends on its other gateways.',
  },
  'rings-gateway-cannot-join': {
    severity: 'warning',
    text: 'this gateway cannot join the backbone: {cause}',
    notes: 'The ring depends on its other gateways.',
  },
});
