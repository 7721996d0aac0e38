import { AIS_LIMITS } from '../../base/ais-limits.js';
import { assignment, type Assignment } from './directive-tree.js';

const { max_waiting_bytes: BYTES, max_waiting_events: EVENTS } = AIS_LIMITS.evt;

/** The keys of the `evt` section for openais's `delivery_queue_size`. That queue has no limit in bytes, so this one grows with it. */
export function eventQueueKeys({ value, origin }: Pick<Assignment, 'value' | 'origin'>): Assignment[] {
  const bytes = Math.ceil((Number(value) / EVENTS.default) * BYTES.default);
  const isLarger = bytes > BYTES.default && bytes <= BYTES.max;
  return [
    assignment('max_waiting_events', value, origin),
    ...(isLarger ? [assignment('max_waiting_bytes', bytes, origin)] : []),
  ];
}
