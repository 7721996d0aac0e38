/** Draws the counters' section of the web page from the engine's dump. It runs in the browser. */
export default function draw(counters, { el, table, mayOperate }) {
  // The page sends a button's data attributes as the body of the operation.
  const button = (name) => el('button', { type: 'button', 'data-operation': 'INCREMENT', 'data-name': name }, '+1');
  const rows = Object.entries(counters).map(([name, value]) => [name, value, mayOperate ? button(name) : '']);
  return [el('h2', {}, 'Counters'), table(['counter', 'value', 'change'], rows)];
}
