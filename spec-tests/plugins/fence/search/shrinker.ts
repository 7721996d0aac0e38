import type { History } from './history.js';
import { replay, type Outcome } from './play.js';

/** Removes steps and options for as long as the same property is violated. */
export async function shrink(outcome: Outcome): Promise<Outcome> {
  let least = outcome;
  const attempt = async (change: Partial<History>): Promise<void> => {
    const next = await replay({ ...least.history, ...change });
    if (next.violation?.property === outcome.violation?.property) least = next;
  };
  for (let before; before !== least;) {
    before = least;
    for (let at = least.history.steps.length - 1; at >= 0; at--)
      await attempt({ steps: least.history.steps.toSpliced(at, 1) });
  }
  if (least.history.setting.hasLeases) await attempt({ setting: { ...least.history.setting, hasLeases: false } });
  return least;
}
