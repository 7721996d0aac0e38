const BADGES = { started: 'good', disabled: 'plain', failed: 'bad' };
const MAX_EVENTS = 10;

/** Draws the resource manager's section of the web page. It runs in the browser. */
export default function draw({ nodes, services, locked, history, degraded = {} }, { el, table, state }) {
  const timeOf = (timeMs) => (timeMs > 0 ? new Date(timeMs).toLocaleString() : '');
  const nameOf = (id) => nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const ownerOf = ({ owner, lastOwner }) => (owner ? nameOf(owner) : lastOwner ? `(${nameOf(lastOwner)})` : '');
  const warningOf = (service) => (service.state === 'started' ? degraded[service.name] : undefined);
  const rows = services.map((service) => [
    service.name,
    [
      warningOf(service) || service.programState === 'process ended'
        ? state('warning', 'degraded')
        : state(service.outage ? 'bad' : (BADGES[service.state] ?? 'warning'), service.state),
      ...['frozen', 'partial'].filter((flag) => service[flag]).flatMap((flag) => [' ', state('warning', flag)]),
    ],
    ownerOf(service),
    timeOf(service.lastTransitionMs),
    warningOf(service) ?? service.reason,
  ]);
  const events = history
    .slice(-MAX_EVENTS)
    .toReversed()
    .map(({ timeMs, text }) => el('li', {}, el('time', {}, timeOf(timeMs)), ` ${text}`));
  return [
    el('h2', {}, 'Resource manager'),
    locked ? el('p', {}, state('warning', 'locked'), ' No service starts.') : '',
    rows.length === 0
      ? el('p', {}, 'No service is configured.')
      : table(['Service', 'State', 'Owner (last)', 'Since', 'Reason'], rows),
    events.length === 0 ? '' : el('ol', { class: 'changes', 'aria-label': 'Service events, newest first' }, events),
  ];
}
