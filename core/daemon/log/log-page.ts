import { SEVERITIES } from '../../base/logger.js';
import { formatRingId } from '../../base/ring.js';
import type { LogPage, LogRecord } from '../../client/protocol/overview.js';
import type { RecentLine, RecentLines } from './recent-lines.js';

/** Records per response. Even with the longest texts, that is far below the maximum size of a message to a client. */
const RECORDS = 200;

/** A page of the log's last lines; `recent` is missing when none are kept. */
export function logPage(recent: RecentLines | undefined, after: number): LogPage {
  if (recent === undefined) return { records: [], more: false, kept: false };
  const records = recordsOf(recent.after(after, RECORDS));
  return { records, more: records.length > 0 && records.at(-1)!.number < recent.newest, kept: true };
}

/** The first record of each ring has the ring's members. */
export function recordsOf(lines: readonly RecentLine[]): LogRecord[] {
  return lines.map(({ number, timeMs, rank, subsystem, text, nodeId, ring, sequence }, i) => ({
    number,
    timeMs,
    severity: SEVERITIES[rank]!,
    subsystem,
    text,
    ...(nodeId !== undefined && { nodeId }),
    ...(ring !== undefined && { ring: formatRingId(ring.ringId), sequence }),
    members: ring === undefined || ring === lines[i - 1]?.ring ? [] : [...ring.members],
  }));
}
