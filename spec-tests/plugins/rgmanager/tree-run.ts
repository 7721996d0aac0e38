import { MODEL_RULES } from './tree/model-rules.js';
import { RUNNER_RULES } from './tree/runner-rules.js';
import { STOP_RULES } from './tree/stop-rules.js';
import { UPDATE_RULES } from './tree/update-rules.js';
import type { ServiceRunResult } from '../../system/sim/cluster-run.js';

/** Checks each rule of rgmanager's resource trees. No rule depends on a seed. */
export function runTreeRules(): ServiceRunResult {
  const violations = Object.entries({ ...MODEL_RULES, ...RUNNER_RULES, ...STOP_RULES, ...UPDATE_RULES }).flatMap(
    ([title, rule]) => {
      try {
        rule();
        return [];
      } catch (error) {
        return { property: `tree: ${title}`, text: (error as Error).message };
      }
    },
  );
  return { violations };
}
