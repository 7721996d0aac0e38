import type { Condition } from 'chorale/sdk/engine';
import { FENCE } from './conditions.js';
import type { FenceEvent } from './domain/state.js';

const SHOWN_MS = 3_600_000;
const WARNING_MS = 600_000;
const WARNING_COUNT = 3;

/** The status of a node's recent fencings that were averted; undefined if it has none. */
export function avertedOf(
  { nodeId, name }: { readonly nodeId: number; readonly name: string },
  history: readonly FenceEvent[],
  nowMs: number,
): { text: string; conditions: Condition[] } | undefined {
  const own = history.filter((one) => one.nodeId === nodeId && one.kind === 'averted' && nowMs - one.timeMs < SHOWN_MS);
  const last = own.at(-1);
  if (last === undefined) return undefined;
  const time = new Date(last.timeMs).toTimeString().slice(0, 8);
  const times = own.length === 1 ? '' : `${own.length} times in an hour, last `;
  // A restarted daemon has not paused, and its operator usually knows why it has ended.
  const count = own.filter(({ isClean, timeMs }) => !isClean && nowMs - timeMs < WARNING_MS).length;
  return {
    text: `fencing averted ${times}at ${time}: ${last.text}`,
    conditions: count < WARNING_COUNT ? [] : [FENCE.raise('fence-often-averted', { name, count })],
  };
}
