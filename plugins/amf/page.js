const SERVING = ['UNLOCK', 'LOCK', 'SHUTDOWN'];
const INSTANTIATION = ['LOCK_INSTANTIATION', 'UNLOCK_INSTANTIATION'];
/** The available operations, by the prefix of an entity's name. */
const OPERATIONS = {
  safAmfNode: [...SERVING, ...INSTANTIATION, 'REPAIRED'],
  safApp: [...SERVING, ...INSTANTIATION],
  safSg: [...SERVING, ...INSTANTIATION, 'SG_ADJUST'],
  safSu: [...SERVING, ...INSTANTIATION, 'RESTART', 'REPAIRED'],
  safSi: [...SERVING, 'SI_SWAP'],
  safComp: ['RESTART'],
};
const BADGES = { running: 'good', unconfirmed: 'bad', down: 'bad', locked: 'plain' };
const WORDS = { SI_SWAP: 'swap', SG_ADJUST: 'adjust' };

/** The page's helpers, which come with each call. */
let el, state, plain, mayOperate;

/** Draws AMF's section of the web page. It runs in the browser. */
export default function draw(amf, page) {
  ({ el, state, plain, mayOperate } = page);
  const title = el('h2', {}, 'Applications');
  const { applications = [], nodes = [], history = [] } = amf;
  if (applications.length === 0) return [title, el('p', {}, 'AMF is loaded and has no applications yet.')];
  const item = (thing, how, ...inside) =>
    el(
      'li',
      {},
      el('span', { class: 'thing' }, shortOf(thing.name), ' ', ...how, mayOperate ? operations(thing.name) : ''),
      inside.length === 0 ? '' : el('ul', {}, ...inside),
    );
  // The model keeps a lost node's last states until it is fenced.
  const isLost = (unit) => nodes.some(({ name, awaitsFencing }) => name === unit.node && awaitsFencing);
  const unitItem = (unit) =>
    isLost(unit)
      ? item(unit, [el('small', {}, `SU on ${shortOf(unit.node)} `), state('bad', 'unknown'), ' ', ...adminOf(unit)])
      : item(unit, unitOf(unit), ...unit.components.map((one) => item(one, presenceOf(one, unit))));
  const tree = el(
    'ul',
    { class: 'tree' },
    ...applications.map((application) =>
      item(
        application,
        adminOf(application),
        ...application.instances.map((one) => item(one, workOf(one))),
        ...application.groups.map((group) =>
          item(group, [el('small', {}, `SG, ${group.model} `), ...adminOf(group)], ...group.units.map(unitItem)),
        ),
      ),
    ),
    ...nodes.map((node) =>
      item(node, [
        el('small', {}, 'node '),
        node.awaitsFencing
          ? state('bad', 'lost, not fenced yet')
          : state(node.isUp ? 'good' : 'bad', node.isUp ? 'up' : 'down'),
        ' ',
        ...adminOf(node),
      ]),
    ),
  );
  const rows = applications.filter(({ summary }) => summary !== undefined).map(rowOf);
  if (rows.length === 0) return [title, tree];
  const events = history
    .toReversed()
    .map(({ timeMs, text }) => el('li', {}, el('time', {}, new Date(timeMs).toLocaleString()), ` ${text}`));
  return [
    title,
    page.table(['Application', 'State', 'Node', 'Since', 'Why'], rows),
    events.length === 0 ? '' : el('ol', { class: 'changes', 'aria-label': 'Application events, newest first' }, events),
    el('details', {}, el('summary', {}, 'Units, components and nodes'), tree),
  ];
}

function rowOf({ name, summary }) {
  return [
    shortOf(name),
    state(BADGES[summary.state] ?? 'warning', summary.state),
    summary.nodes.join(', '),
    summary.sinceMs > 0 ? new Date(summary.sinceMs).toLocaleString() : '',
    summary.reason,
  ];
}

/** `a` of `safSu=a,safSg=web,safApp=shop`. */
function shortOf(name) {
  return name.replace(/^[^=]*=/, '').replace(/,.*$/s, '');
}

function adminOf({ admin }) {
  return admin === 'UNLOCKED' ? [] : [state('warning', plain(admin))];
}

function workOf({ assignment, active, standby, admin, outage, unconfirmed }) {
  const down = unconfirmed === undefined ? 'running nowhere' : `may still run on ${unconfirmed.join(', ')}`;
  if (outage !== undefined) return [el('small', {}, 'SI '), state('bad', down), ` ${outage} `];
  const kind = assignment === 'FULLY_ASSIGNED' ? 'good' : assignment === 'UNASSIGNED' ? 'bad' : 'warning';
  const roles = [
    ['active', active],
    ['standby', standby],
  ];
  const texts = roles
    .filter(([, units]) => units.length > 0)
    .map(([role, units]) => `${role} ${units.map(shortOf).join(', ')}`);
  return [el('small', {}, 'SI '), state(kind, plain(assignment)), ` ${texts.join('; ')} `, ...adminOf({ admin })];
}

function unitOf(unit) {
  const isFailed = unit.operational === 'DISABLED' || unit.presence.endsWith('FAILED');
  const roles = [...new Set(unit.assignments.map(({ ha }) => plain(ha)))];
  const badge = isFailed
    ? state('bad', unit.presence.endsWith('FAILED') ? plain(unit.presence) : 'disabled')
    : unit.readiness === 'IN_SERVICE'
      ? state('good', roles.join(', ') || 'in service')
      : state('warning', plain(unit.readiness));
  return [el('small', {}, `SU on ${shortOf(unit.node)} `), badge, ' ', ...adminOf(unit)];
}

function presenceOf({ presence }, unit) {
  // In an SU that is in service, a component that does not run is one that AMF starts when it gets an active assignment.
  const badge =
    presence === 'UNINSTANTIATED' && unit.readiness === 'IN_SERVICE'
      ? state('plain', 'starts when active')
      : state(presence === 'INSTANTIATED' ? 'good' : presence.endsWith('FAILED') ? 'bad' : 'warning', plain(presence));
  return [el('small', {}, 'component '), badge];
}

function operations(name) {
  const [kind] = name.split('=');
  const buttons = (OPERATIONS[kind] ?? []).map((operation) =>
    el(
      'button',
      { type: 'button', 'data-operation': operation, 'data-name': name },
      WORDS[operation] ?? plain(operation),
    ),
  );
  if (buttons.length === 0) return '';
  return el(
    'details',
    { class: 'operations' },
    el('summary', { 'aria-label': `change ${shortOf(name)}`, title: 'operations' }, '⋯'),
    ...buttons,
  );
}
