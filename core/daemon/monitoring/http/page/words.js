const UNITS = [
  [86_400, 'd'],
  [3600, 'h'],
  [60, 'min'],
  [1, 's'],
];

/** `12 s`, `3 min`, `4 h`. */
export function duration(milliseconds) {
  const seconds = Math.max(0, Math.floor(milliseconds / 1000));
  const [size, unit] = UNITS.find(([min]) => seconds >= min) ?? [1, 's'];
  return `${Math.floor(seconds / size)} ${unit}`;
}

/** `0.25 ms`, `96 ms`, `1.2 s`. */
export function shortTime(milliseconds) {
  if (milliseconds >= 1000) return `${(milliseconds / 1000).toFixed(1)} s`;
  return `${milliseconds >= 10 ? Math.round(milliseconds) : milliseconds.toFixed(2)} ms`;
}

/** `12`, `3.4 k`, `5.6 M`. */
export function count(number) {
  if (number >= 1e6) return `${(number / 1e6).toFixed(1)} M`;
  return number >= 1e4 ? `${(number / 1e3).toFixed(1)} k` : `${Math.round(number)}`;
}

/** Includes the date if it differs from that of `now`. */
export function timeOfDay(milliseconds, now) {
  const time = new Date(milliseconds);
  const isToday = time.toDateString() === new Date(now).toDateString();
  return isToday ? time.toLocaleTimeString() : time.toLocaleString();
}

/** `n3`, or `node 3` if the node has no name. */
export function nameOf({ overview }, nodeId) {
  return overview.nodes.find((node) => node.nodeId === nodeId)?.name ?? `node ${nodeId}`;
}

export function namesOf(snapshot, nodeIds) {
  return nodeIds.map((nodeId) => nameOf(snapshot, nodeId)).join(', ');
}

/** `INSTANTIATION_FAILED` as `instantiation failed`. */
export function plain(word) {
  return word.toLowerCase().replaceAll('_', ' ');
}
