import type { DefinedEngine } from '../../features/coordination/defined/engine.js';
import { TIMER_PREFIX } from '../../features/coordination/defined/timers.js';
import { hasFailed } from '../../features/coordination/protocol/defined.js';
import { Invocation } from '../../features/coordination/protocol/defined.proto.js';
import { effectOf } from '../../features/coordination/protocol/timer-call.js';
import type { ChoraleNode } from '../../daemon/node/node.js';
import { DEFINITION } from '../../client/protocol/sessions.js';

/** Whether an effect of the service is due, runs, or will be tried again. */
export function hasOpenEffects(node: ChoraleNode, service: string): boolean {
  const { keys, dueEffects } = (node.host.service(service)!.engine as DefinedEngine).current;
  for (const key of keys.keysFrom(`${TIMER_PREFIX}\0`)) {
    if (!key.startsWith(TIMER_PREFIX)) break;
    const timer = Invocation.view(keys.get(key)!.value);
    if (effectOf(timer) !== undefined && (timer.attempts ? !hasFailed(timer) : !timer.delayMs)) return true;
  }
  return dueEffects.size > 0;
}

/** The status's warnings of timers and effects, whose errors reach no caller. */
export function timerWarnings(node: ChoraleNode): string[] {
  return node.host.services
    .filter(({ plugin, running }) => running && DEFINITION in plugin)
    .flatMap(({ plugin, engine }) => plugin.monitoring?.status?.(engine).conditions ?? [])
    .filter(({ code }) => code.startsWith('defined-timer'))
    .map(({ text }) => text);
}
