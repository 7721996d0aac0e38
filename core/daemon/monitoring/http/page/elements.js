const SVG = 'http://www.w3.org/2000/svg';

/** Creates an element. Strings become text nodes and are never parsed as HTML. */
export function el(name, attributes = {}, ...children) {
  return filled(document.createElement(name), attributes, children);
}

export function svg(name, attributes = {}, ...children) {
  return filled(document.createElementNS(SVG, name), attributes, children);
}

function filled(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== false) element.setAttribute(name, value === true ? '' : value);
  }
  element.append(
    ...children
      .flat(Infinity)
      .filter((child) => child !== undefined && child !== '')
      .map(printable),
  );
  return element;
}

/** Escapes text as core/base/printable.ts does. */
function printable(child) {
  if (typeof child !== 'string') return child;
  return child.replace(/(?!\t)[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, (char) =>
    encodeURIComponent(char).toLowerCase().replaceAll('%', '\\x'),
  );
}

/** Replaces an element's children. Unchanged nodes are kept, with their focus, selection and open state. */
export function show(element, ...children) {
  patchChildren(element, filled(document.createElement('div'), {}, children));
}

function patchChildren(old, wanted) {
  const next = [...wanted.childNodes];
  alignKeyed(old, next);
  const kept = [...old.childNodes];
  next.forEach((node, at) => {
    const one = kept[at];
    if (one === undefined) old.append(node);
    else if (one.nodeName !== node.nodeName) one.replaceWith(node);
    else if (node.nodeType !== Node.TEXT_NODE) patch(one, node);
    else if (one.data !== node.data) one.data = node.data;
  });
  for (const one of kept.slice(next.length)) one.remove();
}

/** Children with a `data-key` keep their identity, and thus their open state, when others appear or disappear before them. */
function alignKeyed(old, next) {
  const keyOf = (node) => node?.dataset?.key;
  if (!next.some(keyOf)) return;
  const keys = new Set(next.map(keyOf));
  for (const child of [...old.childNodes]) if (!keys.has(keyOf(child))) child.remove();
  next.forEach((node, at) => {
    if (keyOf(node) === keyOf(old.childNodes[at])) return;
    old.insertBefore(node.cloneNode(false), old.childNodes[at] ?? null);
  });
}

function patch(old, wanted) {
  // The user controls the `open` attribute.
  const names = [...old.attributes, ...wanted.attributes].map(({ name }) => name).filter((name) => name !== 'open');
  for (const name of names) {
    const value = wanted.getAttribute(name);
    if (value === null) old.removeAttribute(name);
    else if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  patchChildren(old, wanted);
}

/** Creates a table. The first cell of each row is its header. On a phone, each row of a plugin's table becomes a block. */
export function table(heads, rows) {
  const cell = (content, at) =>
    el(at === 0 ? 'th' : 'td', { scope: at === 0 && 'row', 'data-head': heads[at] }, el('div', {}, content));
  return el(
    'div',
    { class: 'wide', tabindex: '0', role: 'group', 'aria-label': heads.join(', ') },
    el(
      'table',
      {},
      el('thead', {}, el('tr', {}, ...heads.map((head) => el('th', { scope: 'col' }, head)))),
      el('tbody', {}, ...rows.map((cells) => el('tr', {}, ...cells.map(cell)))),
    ),
  );
}

/** Creates a collapsible section. */
export function folder(title, note, isOpen, ...content) {
  const summary = el('summary', {}, el('h3', {}, title), ' ', el('small', {}, note));
  return el('details', { class: 'folder', open: isOpen, 'data-key': title }, summary, ...content);
}

/** Creates a status badge. `kind` is `good`, `warning`, `bad` or `plain`. */
export function state(kind, text) {
  return el('span', { class: `state ${kind}` }, text);
}
