import { printable } from '../../../base/printable.js';
import type { HostedService } from '../../../host/hosted-service.js';
import type { ListCell, PluginList } from '../../../host/contract/plugin-monitoring.js';
import type { ListQuery, ListView, ShownCell } from '../../../client/protocol/lists.js';
import { operatorTurns } from './operator-turns.js';
import { synchronous } from '../../../base/synchronous.js';
import { guarded } from './plugin-views.js';

const ENTRIES_PER_STEP = 256;
const MAX_TEXT_LENGTH = 1024;
const MAX_PROCESSES = 20;
/** Characters of one list's rows, so that they fit into a response. */
const MAX_PAGE_LENGTH = 150_000;

export interface Lists {
  readonly lists: readonly ListView[];
  /** Milliseconds of the event loop that the search took. */
  readonly costMs: number;
}

/** A page of each list that the running services have. A list whose hook throws is left out, and the status has a warning. */
export async function searchLists(services: readonly HostedService[], query: ListQuery): Promise<Lists> {
  const lists: ListView[] = [];
  let costMs = 0;
  for (const service of services) {
    for (const list of service.plugin.monitoring?.lists ?? []) {
      if ((query.service ?? service.name) !== service.name || (query.name ?? list.name) !== list.name) continue;
      if (service.running && service.lacksState) {
        if (query.service !== undefined)
          throw new Error(`service ${service.name} does not have its state on this node yet; see chorale status`);
        // A command first asks only for the names, and must not conclude that the list does not exist.
        const { name, title, columns } = list;
        if (query.limit === 0)
          lists.push({ service: service.name, name, title, columns, size: 0, rows: [], more: true });
        continue;
      }
      const steps = searchInSteps(service, list, query);
      await inTurns(() => {
        const began = performance.now();
        const step = service.running ? guarded(service, `list ${list.name}`, () => steps.next()) : undefined;
        costMs += performance.now() - began;
        if (step?.done === true) lists.push(step.value);
        return step?.done === false;
      });
    }
  }
  return { lists, costMs };
}

function inTurns(step: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    operatorTurns
      .task(() => {
        const hasMore = step();
        if (!hasMore) resolve();
        return hasMore;
      })
      .run();
  });
}

function* searchInSteps(service: HostedService, list: PluginList, query: ListQuery): Generator<void, ListView> {
  const { name, title, columns } = list;
  const wanted = query.search.toLowerCase();
  const rows: ShownCell[][] = [];
  const size = Number(synchronous(list.size(service.engine)));
  const view = (more: boolean): ListView => ({ service: service.name, name, title, columns, size, rows, more });
  let [toSkip, length, visited] = [query.skip, 0, 0];
  for (const [entry, cells] of synchronous(list.entries(service.engine))) {
    const isListed = (wanted === '' || entry.toLowerCase().includes(wanted)) && toSkip-- <= 0;
    if (isListed && (rows.length >= query.limit || length >= MAX_PAGE_LENGTH)) return view(true);
    if (isListed) {
      const row = [entry, ...cells()].map(shown);
      rows.push(row);
      length += JSON.stringify(row).length;
    }
    if (isListed || ++visited % ENTRIES_PER_STEP === 0) yield;
  }
  return view(false);
}

function shown(cell: ListCell): ShownCell {
  if (typeof cell === 'number') return cell;
  if (typeof cell === 'string') return text(cell);
  const processes = cell.slice(0, MAX_PROCESSES).map(({ nodeId, pid, program, note }) => ({
    nodeId: Number(nodeId),
    ...(pid && { pid: Number(pid) }),
    ...(program && { program: text(program) }),
    ...(note && { note: text(note) }),
  }));
  return { processes, count: cell.length };
}

function text(value: string): string {
  return printable(value.length > MAX_TEXT_LENGTH ? `${value.slice(0, MAX_TEXT_LENGTH)}…` : value);
}
