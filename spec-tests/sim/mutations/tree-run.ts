import { MODEL_RULES } from '../../rgmanager/tree/model-rules.js';
import { RUNNER_RULES } from '../../rgmanager/tree/runner-rules.js';
import { STOP_RULES } from '../../rgmanager/tree/stop-rules.js';
import { UPDATE_RULES } from '../../rgmanager/tree/update-rules.js';
import type { ServiceRunResult } from './cluster-run.js';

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
