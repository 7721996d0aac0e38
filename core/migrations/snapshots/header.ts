import { attempt } from '../../base/errors.js';
import { DEPLOYMENTS } from '../../client/protocol/deployment.js';
import type { SnapshotHeader } from '../../replication/durable/messages.proto.js';
import { Counters } from '../../replication/sessions/messages.proto.js';
import { DOWNGRADE_MARK } from '../files/downgrade-mark.js';

/** By service: a test for each record of a state in which nothing is stored. Any other service has no record then. */
const EMPTY_STATES = new Map<string, readonly ((record: Uint8Array) => boolean)[]>([
  // Each session that has ended has started a timer. The second record is the head of the map.
  ['coordination', [(record) => attempt(() => Counters.decode(record.subarray(1)))?.timers === 0, () => true]],
  [DEPLOYMENTS, [(record) => new TextDecoder().decode(record).startsWith('{"listed":')]],
]);

/** Finds out whether the records of a snapshot have data, while they are loaded. */
export class SnapshotContent {
  hasData = false;
  private records = 0;

  constructor(private readonly service: string) {}

  /** Takes each record after the header. */
  add(record: Uint8Array): void {
    this.hasData ||= EMPTY_STATES.get(this.service)?.[this.records++]?.(record) !== true;
  }
}

/** The header that the present release would have written for a snapshot of any release. */
export function migratedHeader(header: SnapshotHeader, { hasData }: Pick<SnapshotContent, 'hasData'>): SnapshotHeader {
  const { used, ignoresBookkeeping, replies, deadlines, stopped } = header;
  return {
    ...header,
    // Releases up to 0.6.0 have set this flag for bookkeeping too, so their records decide.
    used: used && (ignoresBookkeeping === true || hasData || replies !== 0 || deadlines > 0),
    // Only 0.4.0 and 0.5.0 put the mark into a snapshot. Their state may differ, and the log that would correct it is gone.
    ...(stopped === DOWNGRADE_MARK && { stopped: 'an earlier release has compacted its log under other limits' }),
  };
}
