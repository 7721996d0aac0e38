import { el, state, svg, table } from './elements.js';
import { count, shortTime } from './words.js';

const KINDS = { local: 'good', connected: 'good', heard: 'warning', unreachable: 'bad' };
const RING_RADIUS = 44;
/** The room of one ring on the backbone's ellipse, with its labels. */
const RING_PITCH = 190;
/** Beyond this many nodes of a ring, only their dots fit. */
const MAX_LABELLED = 10;

/** The map and table of a cluster with several rings. */
export function ringsPart({ overview: { rings: view } }) {
  if (view === undefined) return [];
  const { backbone, backlog } = view;
  const facts = [
    ['Majority', majorityText(view.majority)],
    [
      'This node',
      `${view.role === 'member' ? 'not a gateway' : `${view.role} gateway`} of ${view.ring}; ${view.state}`,
    ],
    ['Wide groups', view.wide.join(' ')],
    ['Backlog', `${count(backlog.outgoingBytes)} bytes outgoing, ${count(backlog.incomingBytes)} incoming`],
    ...(backbone
      ? [['Backbone', `rotation ${shortTime(backbone.rotationMs)}, timeout ${shortTime(backbone.tokenTimeoutMs)}`]]
      : []),
  ];
  const rows = view.rings.map((ring) => [
    ring.name,
    [state(KINDS[ring.state], ring.state), ...troublesOf(ring).map((text) => [' ', state('warning', text)])],
    ring.nodes.length,
    ring.gateways.join(' '),
    ring.roundTripMs === undefined ? '' : shortTime(ring.roundTripMs),
    ring.votes ?? '',
  ]);
  return [
    el('h2', { id: 'rings-title' }, 'Rings'),
    map(view),
    el(
      'div',
      {},
      el('dl', {}, ...facts.map(([name, text]) => [el('dt', {}, name), el('dd', {}, text)])),
      table(['Ring', 'State', 'Nodes', 'Gateways', 'Round trip', 'Votes'], rows),
    ),
  ];
}

function troublesOf({ nodes, quorate, slow }) {
  return [...(nodes.length > 0 && !quorate ? ['not quorate'] : []), ...(slow ? ['slow'] : [])];
}

function majorityText(majority) {
  if (majority === undefined) return 'unknown: the configuration does not list the rings';
  const { hasMajority, votes, total, needed } = majority;
  return [
    state(hasMajority ? 'good' : 'bad', hasMajority ? 'yes' : 'no'),
    ` ${votes} of ${total} votes, ${needed} needed`,
  ];
}

/** The rings stand around the backbone, each with its gateways facing it. */
function map(view) {
  const { length } = view.rings;
  const radius = Math.max(135, (RING_PITCH * length) / (2 * Math.PI));
  const places = view.rings.map((ring, at) => {
    const angle = (2 * Math.PI * at) / length + (length === 2 ? Math.PI : -Math.PI / 2);
    return { ring, angle, x: 1.4 * radius * Math.cos(angle), y: radius * Math.sin(angle) };
  });
  const [xs, ys] = [places.map(({ x }) => x), places.map(({ y }) => y)];
  const [left, top] = [Math.min(...xs) - 130, Math.min(...ys) - 100];
  const [width, height] = [Math.max(...xs) + 130 - left, Math.max(...ys) + 100 - top];
  const isOnBackbone = ({ ring }) => ring.state === 'connected' || (ring.state === 'local' && view.state !== 'alone');
  const stops = places.filter(isOnBackbone).flatMap((place) =>
    dotsOf(place)
      .filter(({ isGateway }) => isGateway)
      .reverse(),
  );
  const label = view.rings.map(({ name, state: how }) => `${name} ${how}`).join(', ');
  return svg(
    'svg',
    {
      class: 'map',
      viewBox: `${left} ${top} ${width} ${height}`,
      role: 'img',
      'aria-label': `Map of the rings: ${label}`,
    },
    svg('polygon', { class: 'backbone', points: stops.map(({ x, y }) => `${x},${y}`).join(' ') }),
    ...places.map((place) => ringShape(place, view.nodeId)),
  );
}

function dotsOf({ ring: { nodes, gateways }, x, y }) {
  const ordered = [...gateways, ...nodes.filter((nodeId) => !gateways.includes(nodeId))];
  const step = (2 * Math.PI) / Math.max(ordered.length, gateways.length > 1 ? 3 : 1);
  const first = Math.atan2(-y, -x) - (step * Math.max(0, gateways.length - 1)) / 2;
  return ordered.map((nodeId, at) => ({
    nodeId,
    isGateway: at < gateways.length,
    x: x + RING_RADIUS * Math.cos(first + at * step),
    y: y + RING_RADIUS * Math.sin(first + at * step),
  }));
}

function ringShape(place, ownId) {
  const { ring, x, y } = place;
  const dots = dotsOf(place);
  const isLabelled = dots.length <= MAX_LABELLED;
  const note = ring.state === 'connected' && ring.roundTripMs !== undefined ? shortTime(ring.roundTripMs) : ring.state;
  return svg(
    'g',
    { class: `site ${troublesOf(ring).length > 0 ? 'warning' : KINDS[ring.state]}` },
    svg('circle', { class: 'outline', cx: x, cy: y, r: RING_RADIUS }),
    svg('text', { class: 'name', x, y: y + (y > 1 ? 1 : -1) * (RING_RADIUS + 28) }, ring.name),
    svg('text', { x, y }, note),
    ...dots.map((dot) =>
      svg(
        'g',
        { class: `member${dot.isGateway ? ' gateway' : ''}${dot.nodeId === ownId ? ' own' : ''}` },
        svg(
          'title',
          {},
          `node ${dot.nodeId}${dot.isGateway ? ', gateway' : ''}${dot.nodeId === ownId ? ', this node' : ''}`,
        ),
        svg('circle', { cx: dot.x, cy: dot.y, r: isLabelled ? 13 : 4 }),
        isLabelled ? svg('text', { x: dot.x, y: dot.y }, `${dot.nodeId}`) : '',
      ),
    ),
  );
}
