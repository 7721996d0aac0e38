import type { PluginEvent } from 'chorale/sdk/engine';
import type { FenceEvent } from './domain/state.js';
import type { FenceStatus } from './status.js';

/** More than a failure of half the largest cluster adds between two polls. */
const MAX_RECENT = 32;

/** The events for `chorale notify`. */
export function notificationsOf({ nodes, devices }: FenceStatus, history: readonly FenceEvent[]): PluginEvent[] {
  const nameOf = (id: number): string => nodes.find(({ nodeId }) => nodeId === id)?.name ?? `${id}`;
  // The time of `pending` and `averted` may differ between nodes, and `failed` repeats without end.
  const done = history.filter(({ kind }) => kind === 'fenced' || kind === 'unfenced').slice(-MAX_RECENT);
  return [
    ...done.map(({ nodeId, kind, timeMs, text }) => ({
      id: `${nodeId} ${kind} ${timeMs}`,
      state: kind,
      timeMs,
      nodeId,
      subject: nameOf(nodeId),
      text,
    })),
    ...nodes
      .filter(({ victim }) => victim !== undefined && victim.failures > 0)
      .map(({ nodeId, name, victim }) => ({
        id: `stuck ${nodeId}`,
        state: 'stuck',
        endState: 'no longer stuck',
        nodeId,
        subject: name,
        text: victim!.lastError,
      })),
    ...devices
      .filter(({ error }) => error !== '')
      .map(({ name, error }) => ({
        id: `device ${name}`,
        state: 'failing',
        endState: 'working',
        subject: name,
        text: error,
      })),
  ];
}
