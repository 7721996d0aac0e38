import { el, svg } from './elements.js';
import { linkFaults } from './link-faults.js';
import { nameOf, namesOf, shortTime, timeOfDay } from './words.js';

/** Membership changes shown. */
const MAX_SHOWN = 30;
const WIDTH = 1000;
const HEIGHT = 10;

/** The membership timeline and the list of changes, newest first. */
export function historyPart(snapshot) {
  const { overview } = snapshot;
  const changes = snapshot.history.slice(-MAX_SHOWN);
  const title = el('h2', { id: 'history-title' }, 'History');
  if (changes.length === 0) return [title, el('p', {}, 'This node has not joined a ring yet.')];
  const from = changes[0].timeMs;
  const faults = linkFaults(snapshot).filter(({ timeMs }) => timeMs >= from);
  const whole = Math.max(1000, overview.nowMs - from);
  const at = (timeMs) => ((timeMs - from) / whole) * WIDTH;
  const nodes = [...new Set([...overview.nodes.map(({ nodeId }) => nodeId), ...changes.flatMap((one) => one.members)])];
  const lanes = nodes.map((nodeId) => [
    el('span', { class: 'lane-name' }, nameOf(snapshot, nodeId)),
    svg(
      'svg',
      { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none' },
      svg('rect', { class: 'away', width: WIDTH, height: HEIGHT }),
      ...changes.flatMap((change, index) => {
        if (!change.members.includes(nodeId)) return [];
        const x = at(change.timeMs);
        const width = at(changes[index + 1]?.timeMs ?? overview.nowMs) - x;
        return [svg('rect', { class: 'there', x, width, height: HEIGHT })];
      }),
      ...faults
        .filter((fault) => fault.nodeId === nodeId)
        .map(({ timeMs, endMs }) => {
          const x = at(timeMs);
          return svg('rect', {
            class: 'fault',
            x,
            y: HEIGHT / 2,
            width: Math.max(2, at(endMs) - x),
            height: HEIGHT / 2,
          });
        }),
      ...changes.map(({ timeMs }) => svg('rect', { class: 'change', x: at(timeMs), width: 2, height: HEIGHT })),
    ),
  ]);
  return [
    title,
    el(
      'div',
      { class: 'lanes', 'aria-hidden': 'true' },
      ...lanes,
      el('span'),
      el('span', { class: 'axis' }, el('span', {}, timeOfDay(from, overview.nowMs)), el('span', {}, 'now')),
    ),
    el(
      'ol',
      { class: 'changes', reversed: true, tabindex: '0', 'aria-label': 'Changes, newest first' },
      ...[...changes, ...faults]
        .sort((a, b) => b.timeMs - a.timeMs)
        .map((one) =>
          line(snapshot, one.timeMs, 'link' in one ? faultTexts(snapshot, one) : changeTexts(snapshot, one)),
        ),
    ),
  ];
}

function line({ overview }, timeMs, [text, more]) {
  const time = el('time', { datetime: new Date(timeMs).toISOString() }, timeOfDay(timeMs, overview.nowMs));
  return el('li', {}, time, ' ', el('span', {}, text), ' ', el('small', {}, more));
}

function faultTexts(snapshot, { nodeId, link, timeMs, endMs, isOver }) {
  const text = `link ${link} to ${nameOf(snapshot, nodeId)} ${isOver ? 'was' : 'is'} down`;
  return [text, isOver ? `for ${shortTime(endMs - timeMs)}` : 'other links carry the ring'];
}

function changeTexts(snapshot, change) {
  const { ringId, members, tookMs } = change;
  const served = tookMs === undefined ? '' : `, services resumed after ${shortTime(tookMs)}`;
  return [whatHappened(snapshot, change), `ring ${ringId} of ${namesOf(snapshot, members)}${served}`];
}

function whatHappened(snapshot, { joined, left, rejoined = [], cause, members }) {
  const joins = Object.entries({ joined, rejoined }).flatMap(([verb, ids]) =>
    ids.length === 0 ? [] : `${namesOf(snapshot, ids)} ${verb}`,
  );
  const leaves = left.map(({ nodeId, why }) => `${nameOf(snapshot, nodeId)} left: ${why}`);
  if (cause === '') return `${namesOf(snapshot, members)}: the first ring since this daemon started`;
  return [...leaves, ...joins].join('; ') || `the ring re-formed with the same nodes: ${cause}`;
}
