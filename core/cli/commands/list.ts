import type { ControlClient } from '../../client/control-client.js';
import type { ListView, ShownCell } from '../../client/protocol/lists.js';
import type { NodeView } from '../../client/protocol/overview.js';
import type { CommandFamily } from '../../client/command/command-io.js';
import { failed, withControl } from '../../client/command/context.js';
import { positive, show, withExamples, withJson, type JsonOption } from '../../client/command/options.js';
import type { Style } from '../../client/command/style.js';
import { tableLines } from '../../client/command/table.js';

const DEFAULT_LIMIT = 1000;
/** Rows of each list when all lists are shown. */
const SUMMARY_LIMIT = 10;
/** A longer name gets a line of its own, so that it does not widen the table. */
const MAX_NAME_WIDTH = 48;

interface ListOptions extends JsonOption {
  readonly search: string;
  readonly limit?: number;
}

export const listFamily: CommandFamily = (program, { io, daemon }) => {
  const command = withJson(
    program
      .command('list')
      .summary("list the applications' locks, queues, checkpoints and keys")
      .description(
        "Lists what applications keep in the cluster's services, as this node knows it. A lock's holders and waiters are " +
          'shown with node, program and pid. Without a name, it shows the first entries of every list.',
      )
      .argument('[name]', 'locks, queues, checkpoints, map, or the list of a plugin')
      .option('--search <text>', 'only entries whose name contains this text, ignoring case', '')
      .option('-n, --limit <number>', `entries of each list (default: ${DEFAULT_LIMIT})`, positive),
  ).action(async (name: string | undefined, options: ListOptions) => {
    const { search, limit = name === undefined ? SUMMARY_LIMIT : DEFAULT_LIMIT } = options;
    const { lists, nodes } = await withControl(daemon(), async (control) => {
      const lists: ListView[] = [];
      for (const list of chosen(await control.lists({ search: '', skip: 0, limit: 0 }), name)) {
        lists.push(await readList(control, list, search, limit));
      }
      return { lists, nodes: (await control.overview()).nodes };
    });
    show(io, options, lists.map(listData), () => {
      const filled = lists.filter(({ rows }) => rows.length > 0);
      if (filled.length === 0) return `no ${name ?? 'entries'}${search === '' ? '' : ' match the search'}`;
      return filled.map((list) => listLines(list, nodes, io.style).join('\n')).join('\n\n');
    });
  });
  withExamples(command, [['Find the holder of a lock:', ['chorale list locks --search report']]]);
};

function chosen(lists: readonly ListView[], name: string | undefined): readonly ListView[] {
  const found = lists.filter((list) => (name ?? list.name) === list.name);
  if (name === undefined || found.length > 0) return found;
  const names = [...new Set(lists.map((list) => list.name))].join(', ') || 'none';
  throw failed(
    `no service of this node has a list "${name}"; it has: ${names}. "chorale plugin list" shows the services`,
  );
}

async function readList(control: ControlClient, list: ListView, search: string, limit: number): Promise<ListView> {
  const { service, name } = list;
  const rows: (readonly ShownCell[])[] = [];
  let { size } = list;
  let more = true;
  while (more && rows.length < limit) {
    const [page] = await control.lists({ service, name, search, skip: rows.length, limit: limit - rows.length });
    if (page === undefined) throw failed(`service ${service} failed to list its ${name}: see "chorale status"`);
    rows.push(...page.rows);
    ({ size, more } = page);
  }
  return { ...list, size, rows: rows.sort(([a], [b]) => ((a as string) < (b as string) ? -1 : 1)), more };
}

function listData({ service, name, size, more, columns, rows }: ListView): unknown {
  const keys = columns.map((title) =>
    title.toLowerCase().replace(/ (.)/g, (_, letter: string) => letter.toUpperCase()),
  );
  const entries = rows.map((row) => Object.fromEntries(row.map((cell, at) => [at === 0 ? 'name' : keys[at], cell])));
  return { service, name, size, more, entries };
}

function listLines(
  { name, title, columns, size, rows, more }: ListView,
  nodes: readonly NodeView[],
  style: Style,
): string[] {
  const heads = columns.map((head, at) => ({
    title: head.toLowerCase(),
    ...(typeof rows[0]![at] === 'number' && { right: true as const }),
  }));
  const texts = rows.map((row) => row.map((cell) => cellText(cell, nodes)));
  const isLong = (text: string): boolean => text.length > MAX_NAME_WIDTH;
  const [head, ...lines] = tableLines(
    heads,
    texts.map(([entry, ...cells]) => [isLong(entry!) ? '' : entry!, ...cells]),
    style,
  );
  return [
    `${style.bold(title)}: ${size}`,
    head!,
    ...lines.flatMap((line, at) => (isLong(texts[at]![0]!) ? [texts[at]![0]!, line] : line)),
    ...(more ? [style.dim(`and more: narrow "chorale list ${name}" with --search, or raise --limit`)] : []),
  ];
}

function cellText(cell: ShownCell, nodes: readonly NodeView[]): string {
  if (typeof cell !== 'object') return `${cell}` || '-';
  const texts = cell.processes.map(({ nodeId, program, pid, note }) => {
    const node = nodes.find((one) => one.nodeId === nodeId)?.name ?? `node ${nodeId}`;
    return [node, program, pid && `pid ${pid}`, note && `(${note})`].filter(Boolean).join(' ');
  });
  const rest = cell.count - texts.length;
  return [...texts, ...(rest > 0 ? [`${rest} more`] : [])].join(', ') || '-';
}
