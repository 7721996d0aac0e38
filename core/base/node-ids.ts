/** A range of node ids. */
export type NodeIds = readonly [first: number, last: number];

/** Parses one id (`1001`) or a range (`1001-1100`). Returns undefined for invalid text. */
export function parseNodeIds(text: string): NodeIds | undefined {
  const [, from, to = from] = /^(\d{1,10})(?:-(\d{1,10}))?$/.exec(text) ?? [];
  const range: NodeIds = [Number(from), Number(to)];
  return range[0] >= 1 && range[0] <= range[1] && range[1] < 2 ** 31 ? range : undefined;
}

export function isAmong(ranges: readonly NodeIds[], nodeId: number): boolean {
  return ranges.some(([first, last]) => nodeId >= first && nodeId <= last);
}
