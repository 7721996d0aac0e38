import { SaxesParser } from 'saxes';
import { childrenOf, type ClusterElement } from '../../../base/cluster-document.js';

export interface AgentParameter {
  readonly name: string;
  readonly required: boolean;
  readonly unique: boolean;
  /** `string`, `integer`, `boolean` or another content type. */
  readonly type: string;
  readonly default?: string;
  /** All attributes of the element, for extensions such as `primary` and `inherit`. */
  readonly attributes: Readonly<Record<string, string>>;
}

/** An action that an agent supports, with the times that its author advises. */
export interface AdvisedAction {
  readonly name: string;
  readonly depth: number;
  readonly timeoutMs?: number;
  readonly intervalMs?: number;
  /** Set for an action that applies to one role of a promotable resource. */
  readonly role?: string;
}

export interface AgentMetadata {
  readonly name: string;
  readonly parameters: readonly AgentParameter[];
  readonly actions: readonly AdvisedAction[];
  /** The `resource-agent` element without its text, for extensions such as `special`. */
  readonly root: ClusterElement;
  /** The text directly inside each element of `root` that has any. */
  readonly texts: ReadonlyMap<ClusterElement, string>;
}

const UNITS_MS: Readonly<Record<string, number>> = {
  '': 1000,
  ms: 1,
  msec: 1,
  s: 1000,
  sec: 1000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  hr: 3_600_000,
  d: 86_400_000,
};

/** Parses the output of the action `meta-data`, and ignores text around the XML. Throws an Error that names the cause. */
export function parseAgentMetadata(output: string): AgentMetadata {
  const texts = new Map<ClusterElement, string>();
  const root = rootOf(output, texts);
  const inside = (list: string, name: string): readonly ClusterElement[] => childrenOf(childrenOf([root], list), name);
  return {
    name: root[1]['name'] ?? '',
    parameters: inside('parameters', 'parameter').map(parameterOf),
    actions: inside('actions', 'action').map(actionOf),
    root,
    texts,
  };
}

function rootOf(output: string, texts: Map<ClusterElement, string>): ClusterElement {
  const END = '</resource-agent>';
  const [from, to] = [output.indexOf('<resource-agent'), output.lastIndexOf(END)];
  if (from < 0 || to < from) throw new Error('the metadata has no resource-agent element');
  const open: ClusterElement[][] = [[]];
  const parser = new SaxesParser();
  parser.on('opentag', ({ name, attributes }) => {
    const children: ClusterElement[] = [];
    open.at(-1)!.push([name, { ...attributes }, children]);
    open.push(children);
  });
  parser.on('text', (text) => {
    const element = open.at(-2)?.at(-1);
    if (element !== undefined) texts.set(element, (texts.get(element) ?? '') + text);
  });
  parser.on('closetag', () => open.pop());
  try {
    parser.write(output.slice(from, to + END.length)).close();
  } catch (error) {
    throw new Error(`the metadata is not valid XML: ${(error as Error).message}`, { cause: error });
  }
  return open[0]![0]!;
}

function parameterOf(element: ClusterElement): AgentParameter {
  const [, attributes] = element;
  const { type = 'string', default: value } = childrenOf([element], 'content')[0]?.[1] ?? {};
  return {
    name: attributes['name'] ?? '',
    required: attributes['required'] === '1',
    unique: attributes['unique'] === '1',
    type,
    ...(value !== undefined && { default: value }),
    attributes,
  };
}

function actionOf([, { name = '', depth, timeout, interval, role }]: ClusterElement): AdvisedAction {
  const [timeoutMs, intervalMs] = [timeout, interval].map(millisecondsOf);
  return {
    name,
    depth: Number(depth) || 0,
    ...(timeoutMs !== undefined && { timeoutMs }),
    ...(intervalMs !== undefined && { intervalMs }),
    ...(role !== undefined && { role }),
  };
}

function millisecondsOf(text = ''): number | undefined {
  const [, count, unit = ''] = /^\s*(\d+)\s*([a-z]*)\s*$/.exec(text.toLowerCase()) ?? [];
  return count === undefined || !Object.hasOwn(UNITS_MS, unit) ? undefined : Number(count) * UNITS_MS[unit]!;
}
