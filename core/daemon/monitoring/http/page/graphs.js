import { el, svg } from './elements.js';
import { count, duration, shortTime } from './words.js';

const WIDTH = 600;
const HEIGHT = 100;
const MIN_SPAN_MS = 60_000;

/** The graphs of the message rate and the token rotation time. */
export function graphsPart({ rates, overview }) {
  const title = el('h2', { id: 'graphs-title' }, 'Traffic');
  if (rates.length === 0) return [title, el('p', {}, 'This node has no samples yet.')];
  const spanMs = Math.max(MIN_SPAN_MS, overview.nowMs - rates[0].timeMs);
  const xOf = ({ timeMs }) => WIDTH * (1 - (overview.nowMs - timeMs) / spanMs);
  const graph = (name, format, minTop, series) => {
    const peak = Math.max(...rates.flatMap((sample) => series.map(([field]) => sample[field])));
    const top = roundedUp(Math.max(minTop, peak));
    const lines = series.map(([field], at) => {
      const points = rates.map((one) => `${xOf(one).toFixed(1)},${(HEIGHT * (1 - one[field] / top)).toFixed(1)}`);
      return svg('polyline', { class: `series-${at}`, points: points.join(' ') });
    });
    const keys = series.map(([field, label], at) =>
      el('span', { class: `key series-${at}` }, `${label} ${format(rates.at(-1)[field])}`),
    );
    const attributes = { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img' };
    return el(
      'figure',
      {},
      el('figcaption', {}, el('span', {}, name), ...keys),
      el('small', {}, format(top)),
      svg('svg', { ...attributes, 'aria-label': `${name}, at most ${format(peak)}` }, ...lines),
      el('span', { class: 'axis' }, el('span', {}, `${duration(spanMs)} ago`), el('span', {}, 'now')),
    );
  };
  return [
    title,
    el(
      'div',
      { class: 'graphs' },
      graph('Messages per second', count, 10, [
        ['delivered', 'delivered'],
        ['sent', 'sent'],
      ]),
      graph('Token rotation', shortTime, 1, [['rotationMs', 'now']]),
    ),
  ];
}

/** The next of 1, 2 or 5 times a power of ten. */
function roundedUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 5, 10].find((factor) => factor * power >= value);
}
