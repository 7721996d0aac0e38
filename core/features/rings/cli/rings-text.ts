import { ROLES } from '../../../client/command/rings-field.js';
import type { RingView, RingsView } from '../../../client/protocol/control.proto.js';
import { shortBytes, short } from '../../../client/command/short-number.js';
import type { Style } from '../../../client/command/style.js';
import { fieldLines, right, tableOf } from '../../../client/command/table.js';

/** The output of `chorale rings`. */
export function ringsText(view: RingsView, style: Style): string {
  const { backbone, backlog } = view;
  const { nodeBytes = 0, outgoingBytes = 0, incomingBytes = 0 } = backlog ?? {};
  const fields: [string, string][] = [
    ['ring', `${style.bold(view.ring)}; node ${view.nodeId} is ${ROLES[view.role] ?? view.role}`],
    ['state', stateText(view, style)],
    ['majority', majorityText(view, style)],
    ['wide', view.wide.join(' ')],
    ['messages', `${short(view.sent)} sent, ${short(view.delivered)} delivered`],
    [
      'backlog',
      `${shortBytes(outgoingBytes)} outgoing (${shortBytes(nodeBytes)} of this node), ${shortBytes(incomingBytes)} incoming`,
    ],
  ];
  if (backbone !== undefined) {
    const { members, rotationMs, tokenTimeoutMs, retransmitted } = backbone;
    const token = `rotation ${milliseconds(rotationMs)}, timeout ${tokenTimeoutMs} ms`;
    fields.push(['backbone', `${members.length} gateways, ${token}, ${short(retransmitted)} retransmitted`]);
  }
  for (const { from, to, bitsPerSecond } of view.limit?.lines ?? []) {
    const rate = `${(bitsPerSecond / 1e6).toFixed(1)} Mbit/s`;
    fields.push(['limit', `the line from ${from.join(', ')} to ${style.yellow(to)} limits the rate, at ${rate}`]);
  }
  return [
    view.warnings.map((text) => `${style.yellow('!')} ${text}`),
    fieldLines(fields, style),
    ringTable(view, style),
  ]
    .filter((block) => block.length > 0)
    .map((block) => block.join('\n'))
    .join('\n\n');
}

function stateText({ state }: RingsView, style: Style): string {
  if (state === 'connected') return `${style.green(state)} (wide messages are ordered by the backbone)`;
  const meaning =
    state === 'alone'
      ? 'this ring has no gateway, and orders wide messages itself'
      : 'wide messages are held during a change';
  return `${style.yellow(state)} (${meaning})`;
}

function majorityText({ majority }: RingsView, style: Style): string {
  if (majority === undefined) return 'unknown: list all rings in the configuration, each as "ring { name: NAME }"';
  const { hasMajority, votes, total, needed } = majority;
  return `${hasMajority ? style.green('yes') : style.red('no')}: ${votes} of ${total} votes, ${needed} needed`;
}

function ringTable({ rings, activeGateway }: RingsView, style: Style): string[] {
  const gatewayText = (nodeId: number): string => `${nodeId}${nodeId === activeGateway ? '*' : ''}`;
  return tableOf(rings, style, [
    ['ring', ({ name }) => style.bold(name)],
    ['state', (ring) => ringState(ring, style)],
    [right('votes'), ({ votes }) => votes ?? '-'],
    ['quorate', ({ nodes, quorate }) => (nodes.length === 0 ? '-' : quorate ? 'yes' : style.yellow('no'))],
    [right('round trip'), ({ roundTripMs }) => (roundTripMs === undefined ? '-' : milliseconds(roundTripMs))],
    [right('processes'), ({ processes }) => processes],
    ['gateways', ({ gateways }) => gateways.map(gatewayText).join(' ') || '-'],
    ['nodes', ({ nodes }) => nodes.join(' ') || '-'],
  ]);
}

function ringState({ state, slow }: RingView, style: Style): string {
  if (slow) return style.yellow(`${state}, slow`);
  return (state === 'unreachable' ? style.red : state === 'heard' ? style.yellow : style.green)(state);
}

const milliseconds = (ms: number): string => `${ms.toFixed(ms < 10 ? 2 : 0)} ms`;
