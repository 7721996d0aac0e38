import type { DefinedEngine } from '../coordination/defined/engine.js';
import { TIMER_PREFIX } from '../coordination/defined/timers.js';
import { hasFailed } from '../coordination/protocol/defined.js';
import { Invocation } from '../coordination/protocol/defined.proto.js';
import { effectOf } from '../coordination/protocol/timer-call.js';
import type { ChoraleNode } from '../node/node.js';
import { DEFINITION } from '../protocol/sessions.js';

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
