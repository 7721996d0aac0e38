import type { ReadLogOptions } from './index.js';
import { SEVERITIES, type Logger } from '../../base/logger.js';
import { formatRingId } from '../../base/ring.js';
import { ReplayedDaemon } from '../../roles/replay/replayed-daemon.js';
import type { OrderedNode } from '../../daemon/log/recent-lines.js';
import { recordedInputs } from '../../daemon/recorder/recorded-inputs.js';
import { RecordingError, readRecording, type Recording } from '../../daemon/recorder/recording.js';
import { LogError, type LogEntry, type Place, type PlacedEntry } from './entry.js';
import { recordReader } from './records.js';

/** The log of a recorded node, produced by replaying the recording as far as lines are consumed. */
export async function* recordingLog(
  path: string,
  { plugins = false, severity = 'debug', until, notice }: ReadLogOptions,
): AsyncGenerator<PlacedEntry> {
  let recording: Recording | undefined;
  try {
    recording = readRecording(path);
    const lines: PlacedEntry[] = [];
    // The logger is called before the node exists.
    let node: OrderedNode | undefined = undefined;
    const { nodeId } = recording.header.options;
    const maxRank = SEVERITIES.indexOf(severity);
    const logger = (subsystem: string, now: () => number): Logger => ({
      enabled: (one) => SEVERITIES.indexOf(one) <= maxRank,
      log: (one, text) => {
        if (SEVERITIES.indexOf(one) > maxRank) return;
        const entry = { timeMs: now(), severity: one, subsystem, text, nodeId, source: path };
        const ring = node?.orderedRing;
        lines.push(entryAt(entry, ring && { ring: ring.ringId, members: ring.members, sequence: node!.delivered }));
      },
    });
    const { replay } = await ReplayedDaemon.create(recording, {
      verify: false,
      plugins,
      loggerOf: (daemon) => (subsystem) => logger(subsystem, () => daemon.replay.timeMs),
      configured: () => undefined,
    });
    node = replay.node;
    const untilUs = until && (until.getTime() - recording.header.startedMs) * 1000;
    const turns = replay.turns(untilUs);
    let turn = await turns.next();
    for (; !turn.done; turn = await turns.next()) yield* lines.splice(0);
    yield* lines;
    const { difference, timeUs } = turn.value;
    if (difference !== undefined) {
      notice?.(differs(path, recording, timeUs));
      // The recorded inputs take the place of the lines that cannot be reproduced.
      for (const { timeUs: atUs, place, ...line } of recordedInputs(recording, timeUs, untilUs)) {
        const timeMs = recording.header.startedMs + atUs / 1000;
        yield entryAt({ timeMs, severity: 'info', ...line, nodeId, source: path }, place);
      }
    }
    const { newest, durationUs, stop } = recording;
    if (newest !== undefined && (untilUs ?? Infinity) > durationUs) {
      const [from, to] = [durationUs, newest.first.timeUs].map((us) => (us / 1e6).toFixed(3));
      notice?.(
        `${path}: the inputs from ${from} s to ${to} s were overwritten or are damaged, and lines of that time are missing`,
      );
      const read = recordReader(path);
      // The first marks repeat lines that the replay has had.
      for (const line of newest.lines()) if (line.timeMs > replay.timeMs) yield read(line);
    }
    if (difference === undefined && stop !== 'closed' && untilUs === undefined) notice?.(`${path}: ${ENDS[stop]}`);
  } catch (error) {
    if (error instanceof RecordingError) throw new LogError(error.message, { cause: error });
    throw error;
  } finally {
    recording?.close();
  }
}

function entryAt(entry: LogEntry, place: Place | undefined): PlacedEntry {
  if (place === undefined) return { entry };
  const { ring, sequence, members } = place;
  return { entry: { ...entry, ring: formatRingId(ring), sequence, members }, place };
}

function differs(path: string, { header: { version } }: Recording, timeUs: number): string {
  return (
    `${path}: from ${(timeUs / 1e6).toFixed(3)} s into the recording, lines show the node's inputs and not its log: this ` +
    `version behaves differently from Chorale ${version}, which can replay it`
  );
}

const ENDS: Readonly<Record<Exclude<Recording['stop'], 'closed'>, string>> = {
  full: 'the recording ends where the file reached its size limit (system.flight_recorder_limit)',
  behind: 'the recording ends where the disk did not keep up',
  'write failed': 'the recording ends where a write to the disk failed',
  reentered: 'the recording ends where the recorder was re-entered',
  'cut off': 'the recording is cut off: the node crashed or still runs, or the file is damaged there',
};
