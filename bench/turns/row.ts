import { setTimeout as delay } from 'node:timers/promises';
import type { Rig } from './rig.js';

/** The number of calls, or of clients, that a row has at once. */
export const AT_ONCE = 300;

export interface Row {
  readonly title: string;
  /** The names of the operations that it causes. */
  readonly covers: readonly string[];
  /** Later rows need its effects. */
  readonly prepares?: boolean;
  run(rig: Rig): Promise<unknown>;
}

/** Rows that run one after the other on the same daemons. */
export interface Scenario {
  readonly name: string;
  /** The service whose operations the rows name, unless a name is SERVICE.OPERATION. */
  readonly service: string;
  readonly plugins?: readonly string[];
  /** Elements for a cluster.conf, which then replaces corosync.conf. */
  readonly clusterConf?: (directory: string) => string;
  /** Changes to corosync.conf. `port` is that of the ring. */
  readonly corosyncConf?: (
    home: string,
    port: number,
  ) => Partial<Record<'totem' | 'system' | 'sections', string[]> & { nodeIds: number[] }>;
  rows(): Row[];
}

export const section = (name: string, ...lines: string[]): string => `${name} {\n${lines.join('\n')}\n}\n`;

/** The title begins with the names of the operations and a semicolon, unless it has none. */
export function row(title: string, run: Row['run']): Row {
  return { title, covers: title.includes(';') ? title.split(';')[0]!.split(', ') : [], run };
}

export function fill(title: string, run: Row['run']): Row {
  return { ...row(title, run), prepares: true };
}

/** The state goes to a second node, which is then cut off, returns, and stops. */
export const MEMBERSHIP = row('a node joins, is lost, and merges', async (rig) => {
  await rig.start(2);
  await rig.splitAndMerge();
  await rig.stop(2);
});

export async function drainAndLeave(rig: Rig): Promise<void> {
  await rig.start(2);
  const control = await rig.control(2);
  for (const kind of ['drain', 'resume'] as const)
    await until(async () => (await control.maintain({ kind, nodeId: 2 })).waiting === undefined);
  await rig.keepLongestTurn();
  await rig.stop(2, () => control.leave());
}

/** A pattern is a regular expression for "SCENARIO: ROW", or a row's whole title. */
export function selectRows(scenario: Scenario, patterns: readonly string[]): Row[] {
  const rows = scenario.rows();
  const matches = ({ title }: Row): boolean =>
    patterns.length === 0 ||
    patterns.some((pattern) => pattern === title || new RegExp(pattern).test(`${scenario.name}: ${title}`));
  return rows.slice(0, rows.findLastIndex(matches) + 1).filter((one) => one.prepares === true || matches(one));
}

export const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
export const bytes = (text: string): Uint8Array => Buffer.from(text);

/** Makes the calls, thousands at once. */
export async function times<T>(count: number, call: (index: number) => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  for (let at = 0; at < count; at += 4096)
    results.push(...(await Promise.all(range(Math.min(4096, count - at)).map((index) => call(at + index)))));
  return results;
}

export function atOnce<T>(call: (index: number) => Promise<T>): Promise<T[]> {
  return times(AT_ONCE, call);
}

export async function until(holds: () => Promise<boolean>): Promise<void> {
  while (!(await holds())) await delay(100);
}

/** For a call that waits until its client closes, or that the service is right to refuse. */
export function ignored(call: Promise<unknown>): Promise<unknown> {
  return call.catch(() => undefined);
}

export function succeeds(call: Promise<unknown>): Promise<boolean> {
  return call.then(
    () => true,
    () => false,
  );
}

export const STATUS = row('an operator asks for the status, and searches the lists', async (rig) => {
  const control = await rig.control();
  await control.overview();
  await control.lists({ search: 'none', skip: 0, limit: 100 });
});

export const DUMP = row('control.DUMP, control.PART; the whole state', async (rig) => (await rig.control()).dump());
