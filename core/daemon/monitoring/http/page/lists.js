import { el, folder, table } from './elements.js';
import { count, nameOf, namesOf } from './words.js';

/** The applications' data: the services' lists and the process groups. Empty lists are left out. */
export function listParts(snapshot, { lists, search }) {
  const shown = [...lists, groupList(snapshot, search)].filter(({ rows }) => rows.length > 0);
  if (shown.length === 0) {
    const text = search === '' ? 'No application has locks, queues, checkpoints, keys or groups.' : 'No name matches.';
    return [el('p', {}, text)];
  }
  return shown.map(({ title, columns, size, rows, more }) => {
    const sorted = rows.toSorted(([a], [b]) => a.localeCompare(b));
    const cells = sorted.map((row) => row.map((cell) => cellOf(snapshot, cell)));
    const number = rows.length === size ? count(size) : `${rows.length} of ${count(size)}`;
    const hint = more ? el('small', {}, 'More entries match: narrow the search.') : '';
    return folder(title, number, true, table(columns, cells), hint);
  });
}

function groupList(snapshot, search) {
  const { overview, counts } = snapshot;
  const rows = overview.groups
    .filter(({ name }) => name.toLowerCase().includes(search.toLowerCase()))
    .map(({ name, processes, nodes }) => [name, processes, namesOf(snapshot, nodes)]);
  return { title: 'Groups', columns: ['Group', 'Members', 'On'], size: counts.groups, rows, more: false };
}

function cellOf(snapshot, cell) {
  if (typeof cell === 'number') return count(cell);
  if (typeof cell === 'string') return cell;
  const rest = cell.count - cell.processes.length;
  return [
    ...cell.processes.map(({ nodeId, program, pid, note }) => {
      const details = [pid && `pid ${pid}`, note].filter(Boolean).join(', ');
      return el('div', {}, nameOf(snapshot, nodeId), program && ` ${program}`, ' ', el('small', {}, details));
    }),
    rest > 0 ? el('small', {}, `and ${rest} more`) : '',
  ];
}
