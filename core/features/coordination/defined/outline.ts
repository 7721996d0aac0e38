import { SHARED_SERVICE_ID } from '../../../base/service-table.js';
import { effectsOutline } from './effects/definition.js';
import type { Definition, Outline } from './thread.js';

export function outlineOf(code: Definition): Outline {
  const { name, id, version, limits = {}, changes, reads, timers } = code;
  const { effects } = effectsOutline(code);
  const names = (handlers = {}) => Object.fromEntries(Object.keys(handlers).map((handler) => [handler, true]));
  return {
    name,
    id,
    version,
    limits,
    changes: names(changes),
    reads: names(reads),
    timers: names(timers),
    ...(effects && { effects }),
    // Effects need a thread of their own.
    ...(id !== SHARED_SERVICE_ID && !effects && { hasOneThread: true }),
  };
}
