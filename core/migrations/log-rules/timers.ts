import type { Invocation } from '../../features/coordination/protocol/defined.proto.js';
import type { TimeMark } from '../../replication/deadlines/messages.proto.js';
import { DeadlineRecord } from '../../replication/messages.proto.js';

/** Release 0.4.0 wrote no marks, so releases 0.5.0 to 0.7.0 have copied the deadlines of such a member into marks of their own. */
export function importedDeadlines({ imported }: TimeMark): DeadlineRecord[] {
  return imported.map((bytes) => DeadlineRecord.decode(bytes));
}

/** The ended runs of an effect whose timer has no history. Release 0.6.0 has counted only the attempts. */
export function endsWithoutHistory({ attempts = 0 }: Invocation): number {
  return attempts;
}

/** Whether release 0.6.0 has written the timer of this effect, and so no record of the settings that it needs. */
export function predatesSettingsRecord({ startedAt }: Invocation): boolean {
  return startedAt === undefined;
}
