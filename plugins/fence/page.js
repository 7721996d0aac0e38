const BADGES = { member: 'good', outside: 'plain', victim: 'bad', fenced: 'warning' };
const STAGES = {
  quorum: 'waits for quorum',
  delay: 'waits for its next attempt',
  fencing: 'is being fenced',
  watchdog: 'waits for its watchdog',
};
const MAX_EVENTS = 10;

/** Draws the fence service's section of the web page. It runs in the browser. */
export default function draw({ nodes, devices, history }, { el, table, state }) {
  const timeOf = (timeMs) => new Date(timeMs).toLocaleString();
  const nameOf = (id) => nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const deviceOf = (name) => [
    state(devices.find((one) => one.name === name).error === '' ? 'plain' : 'bad', name),
    ' ',
  ];
  const rows = nodes.map(({ name, state: how, victim, methods, lastFence }) => [
    name,
    state(BADGES[how], victim === undefined ? how : STAGES[victim.stage]),
    [...new Set(methods.flatMap((method) => method.devices))].map(deviceOf),
    lastFence === undefined ? '' : `${timeOf(lastFence.timeMs)} by ${lastFence.how}`,
  ]);
  const events = history
    .slice(-MAX_EVENTS)
    .toReversed()
    .map(({ timeMs, nodeId, kind, text }) =>
      el('li', {}, el('time', {}, timeOf(timeMs)), ` ${nameOf(nodeId)} ${kind}: ${text}`),
    );
  return [
    el('h2', {}, 'Fencing'),
    table(['Node', 'State', 'Devices', 'Last fenced'], rows),
    events.length === 0 ? '' : el('ol', { class: 'changes', 'aria-label': 'Fencing events, newest first' }, events),
  ];
}
