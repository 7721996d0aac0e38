import { attempt } from '../../base/errors.js';
import { SEVERITIES, type Severity } from '../../base/logger.js';
import type { RingId } from '../../base/ring.js';
import type { LogRecord } from '../../client/protocol/overview.js';
import type { PlacedEntry } from './entry.js';

/** Converts a daemon's records to entries. Only the first record of a ring lists its members. */
export function recordReader(source: string): (record: LogRecord) => PlacedEntry {
  let lastRing: string | undefined;
  let members: readonly number[] = [];
  return ({ timeMs, severity, subsystem, text, number, nodeId, ring, sequence, members: listed }) => {
    if (ring !== lastRing || listed.length > 0) members = listed;
    lastRing = ring;
    const ringId = parseRingId(ring ?? '');
    return {
      entry: {
        timeMs,
        severity: severity as Severity,
        subsystem,
        text,
        number,
        ...(nodeId !== undefined && { nodeId }),
        ...(ring !== undefined && { ring }),
        ...(sequence !== undefined && { sequence }),
        ...(members.length > 0 && { members }),
        source,
      },
      ...(ringId && { place: { ring: ringId, members, sequence: sequence ?? 0 } }),
    };
  };
}

/** The inverse of `formatRingId`. */
function parseRingId(text: string): RingId | undefined {
  const match = /^(\d+)\.([0-9a-f]+)$/.exec(text);
  return match ? { representative: Number(match[1]), seq: Number.parseInt(match[2]!, 16) } : undefined;
}

/** Parses one line of a blackbox file; undefined if it is not a record. */
export function parseRecord(line: string): LogRecord | undefined {
  const value = attempt((): unknown => JSON.parse(line));
  if (typeof value !== 'object' || value === null) return undefined;
  const { number, timeMs, severity, subsystem, text, nodeId, ring, sequence, members } = value as Partial<LogRecord>;
  const isRecord =
    typeof number === 'number' &&
    typeof timeMs === 'number' &&
    SEVERITIES.includes(severity as Severity) &&
    typeof subsystem === 'string' &&
    typeof text === 'string';
  if (!isRecord) return undefined;
  return {
    number,
    timeMs,
    severity: severity!,
    subsystem,
    text,
    ...(typeof nodeId === 'number' && { nodeId }),
    ...(typeof ring === 'string' && { ring }),
    ...(typeof sequence === 'number' && { sequence }),
    members: Array.isArray(members) ? members.filter((node) => typeof node === 'number') : [],
  };
}
