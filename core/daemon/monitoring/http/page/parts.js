import { el, folder, state, table } from './elements.js';
import { count, duration, nameOf, shortTime, timeOfDay } from './words.js';

/** The badge of each node state. */
const STATES = {
  operational: ['good', 'is on a ring'],
  synchronizing: ['warning', 'is synchronizing its services'],
  waiting: ['bad', 'has no network'],
};

const SEVERITY_BADGES = { critical: 'bad', warning: 'warning', info: 'plain' };

/** A round trip from this length on is shown. */
const DISTANT_MS = 40;

export function summary({ overview }) {
  const { quorum, status, nodes } = overview;
  const [kind, text] = STATES[status.state] ?? ['bad', `is looking for other nodes (${status.state})`];
  const there = nodes.filter(({ member }) => member).length;
  const down = overview.plugins.flatMap(({ workloads }) => workloads?.shown.filter(({ outage }) => outage) ?? []);
  const headline = (workloads, words) => {
    const subject = workloads.length === 1 ? `${workloads[0].name} is` : `${workloads.length} applications are`;
    return workloads.length === 0 ? [] : [state('bad', `${subject} ${words}`)];
  };
  return [
    ...headline(
      down.filter(({ isUnconfirmed }) => isUnconfirmed),
      'possibly still running on a lost node',
    ),
    ...headline(
      down.filter(({ isUnconfirmed }) => !isUnconfirmed),
      'running nowhere',
    ),
    state(kind, `${nameOf({ overview }, status.nodeId)} ${text}`),
    state(quorum.quorate ? 'good' : 'bad', quorum.quorate ? 'quorate' : 'not quorate'),
    state(there === nodes.length ? 'good' : 'warning', `${there} of ${nodes.length} nodes`),
  ];
}

/** One item for each fault. Only two critical consequences are visible, so that the applications stay on a phone's screen. */
export function warningsPart(snapshot) {
  const { conditions, faults } = snapshot;
  // The texts are also those of scripts, which know nodes by their ids.
  const named = (text) =>
    text.replace(/\bnode (\d+(?:, \d+)*)(?![\d.,]*\d| \()/g, (_whole, ids) =>
      ids.replace(/\d+/g, (id) => nameOf(snapshot, Number(id))),
    );
  const lineOf = ({ code, severity, text }) => [
    state(SEVERITY_BADGES[severity], severity),
    ` ${named(text)} `,
    el('code', {}, code),
  ];
  const listOf = (some) => (some.length === 0 ? '' : el('ul', {}, ...some.map((one) => el('li', {}, lineOf(one)))));
  const items = faults.map((positions) => {
    const [cause, ...all] = positions.map((at) => conditions[at]);
    const isFirst = (one) => one === all.find(({ code }) => code === one.code);
    const visible = all.filter((one) => one.severity === 'critical' && isFirst(one)).slice(0, 2);
    const rest = all.filter((one) => !visible.includes(one));
    const title = `${rest.length} ${visible.length > 0 ? 'more ' : ''}consequence${rest.length === 1 ? '' : 's'}`;
    const folded = rest.length === 0 ? '' : el('details', {}, el('summary', {}, title), listOf(rest));
    return el('li', {}, lineOf(cause), listOf(visible), folded);
  });
  return items.length === 0 ? [] : [el('ul', {}, ...items)];
}

export function nodesPart(snapshot) {
  const { nodes } = snapshot.overview;
  const rows = nodes.map((node) => [
    [
      node.name ?? `node ${node.nodeId}`,
      el('small', {}, ` ${node.nodeId}`),
      el('div', {}, el('small', {}, node.version ?? '')),
    ],
    node.addresses.map((address) => el('div', {}, address)),
    node.votes ?? '',
    nodeState(snapshot, node),
  ]);
  const waiting = (snapshot.waitingFeatures ?? []).map(({ features, version, nodes: ids }) => {
    const names = ids.map((nodeId) => nameOf(snapshot, nodeId)).join(', ');
    return el('p', {}, `Waiting for Chorale ${version} on ${names}: ${features.join(', ')}.`);
  });
  return [
    el('h2', { id: 'nodes-title' }, 'Nodes'),
    table(['Node, version', 'Address', 'Votes', 'State'], rows),
    ...waiting,
  ];
}

function nodeState({ overview, history }, { nodeId, member, local }) {
  const own = (list) => list?.find((one) => one.nodeId === nodeId);
  const { waitMs, slow, roundTripMs } = own(overview.health?.nodes) ?? {};
  if (waitMs > 0) return [state('warning', 'waits'), el('small', {}, ' it lost its lease twice within a minute')];
  if (own(overview.health?.backoffs))
    return [state('warning', 'on another ring'), el('small', {}, ' merges keep failing')];
  if (member && slow) return state('warning', 'delays the token');
  if (member && roundTripMs >= DISTANT_MS) return [state('good', 'on the ring'), ` ${shortTime(roundTripMs)} away`];
  if (local) return [state(member ? 'good' : 'bad', member ? 'on the ring' : 'not on a ring'), ' this node'];
  if (member) return state('good', 'on the ring');
  const last = history.findLast(({ left }) => left.some((one) => one.nodeId === nodeId));
  if (last === undefined) return [state('bad', 'offline'), el('small', {}, ' not seen since this daemon started')];
  const { why } = last.left.find((one) => one.nodeId === nodeId);
  return [state('bad', 'offline'), el('small', {}, ` for ${duration(overview.nowMs - last.timeMs)}: ${why}`)];
}

export function ringPart({ overview }) {
  const { status, quorum, totals, links, tokenTimeoutMs } = overview;
  const facts = [
    ['Quorum', quorumText(quorum)],
    ...overview.plugins.flatMap(({ service, fields }) =>
      fields.filter(({ name }) => name === 'durable').map(({ value }) => ['Durable', `${service}: ${value}`]),
    ),
    ['Ring', status.ringId ?? 'none yet'],
    ['Token', `rotation ${shortTime(status.rotationMs)}, timeout ${shortTime(tokenTimeoutMs)}`],
    ['Messages', `${count(status.rates.sent)} sent, ${count(status.rates.delivered)} delivered per second`],
    ['Lost', `${count(totals.tokensLost)} tokens, ${count(totals.retransmitRequests)} frames since the start`],
    ...links.map((link) => [`Link ${link.link}`, linkText(overview, link)]),
    ...(overview.health?.relay ? [['Relay', overview.health.relay]] : []),
  ];
  return [
    el('h2', { id: 'ring-title' }, 'Ring'),
    el('dl', {}, ...facts.map(([name, text]) => [el('dt', {}, name), el('dd', {}, text)])),
  ];
}

function quorumText({ provider, quorate, totalVotes, needed, expectedVotes, qdevice }) {
  const word = state(quorate ? 'good' : 'bad', quorate ? 'quorate' : 'not quorate');
  if (provider === 'none') return [word, ' always: no quorum provider is configured'];
  // Only votequorum reports its votes here.
  if (provider !== 'corosync_votequorum') return [word, ` by ${provider}`];
  const device = qdevice === undefined ? '' : `; ${qdevice.name} ${qdevice.alive ? 'is alive' : 'is not alive'}`;
  return [word, ` ${totalVotes} of ${expectedVotes} votes, ${needed} needed${device}`];
}

/** Counts members only: a link is not faulty because of a node that has left the ring. */
function linkText(overview, { address, transport, reached, hosts, sealing }) {
  const { members, nodeId: self } = overview.status;
  const ways = hosts.filter(({ nodeId }) => members.includes(nodeId));
  const there = hosts.length === 0 ? reached : ways.filter(({ up }) => up).length;
  const others = members.filter((nodeId) => nodeId !== self).length;
  const texts = ways.map(({ nodeId, up, latencyUs }) => {
    return `${nameOf({ overview }, nodeId)} ${up ? shortTime(latencyUs / 1000) : 'down'}`;
  });
  return [
    others === 0
      ? state('plain', 'no other members')
      : state(there >= others ? 'good' : 'warning', `reaches ${there} of ${others}`),
    ` ${[address, transport, ...(sealing && sealing !== 'none' ? [sealing] : []), ...texts].join(', ')}`,
  ];
}

/** The node's internals, folded. A service that does not run is named in the summary. */
export function detailParts({ overview: { status, clients }, counts }) {
  const stopped = status.services.filter(({ state: how }) => how !== 'running');
  const clientRows = clients.map(({ program, pid, service, requests, events }) => [
    [program, el('small', {}, ` ${pid}`)],
    service,
    count(requests),
    count(events),
  ]);
  const serviceRows = status.services.map(({ service, state: how, clients: programs, failure }) => [
    service,
    [state(how === 'running' ? 'good' : 'bad', how), failure === undefined ? '' : ` ${failure}`],
    programs,
  ]);
  const servicesNote = [
    `${status.services.length - stopped.length} running`,
    ...stopped.map(({ service, state: how }) => [' ', state('bad', `${service} ${how}`)]),
  ];
  return [
    folder('Local clients', counts.clients, false, table(['Program', 'Service', 'Requests', 'Events'], clientRows)),
    folder('Services', servicesNote, false, table(['Service', 'State', 'Clients'], serviceRows)),
  ];
}

export function freshnessText({ overview }, isStale) {
  const { status } = overview;
  const place = `seen from ${nameOf({ overview }, status.nodeId)}, Chorale ${overview.version}`;
  return isStale ? `no response since ${timeOfDay(overview.nowMs, Date.now())}; retrying` : place;
}
