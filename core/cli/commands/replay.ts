import { formatRingId, type Configuration } from '../../base/ring.js';
import { SEVERITIES, type Severity } from '../../base/logger.js';
import { show } from '../../client/command/options.js';
import type { RecordedInput } from '../../daemon/recorder/recorded-inputs.js';
import type { Recording } from '../../daemon/recorder/recording.js';
import type { ReplayOutcome } from '../../daemon/recorder/replay.js';
import { formatLine, formatTime } from '../../base/log-line.js';
import { plainJson } from '../../base/plain-json.js';
import type * as Replaying from '../../roles/replay/index.js';
import { loadReplay } from '../../roles/replay/load.js';
import { packageVersion } from '../../platform/version.js';
import { failed, usage, type Output } from '../../client/command/context.js';

export interface ReplayOptions {
  readonly json?: true;
  readonly verify?: true;
  readonly plugins?: true;
  readonly inputs?: true;
  /** Seconds since the start of the recording, or a date and time. */
  readonly until?: string;
}

/**
 * Replays a recording and prints the node's log, membership changes and final state. Rejects with a CommandError if the recording
 * cannot be replayed or the replay diverges.
 */
export async function replay(file: string, options: ReplayOptions, output: Output): Promise<void> {
  const replaying = await loadReplay();
  let recording: Recording | undefined;
  try {
    recording = replaying.readRecording(file);
    const outcome = await run(replaying, recording, options, output);
    if (outcome?.difference !== undefined) {
      const { timeUs, kind, text } = outcome.difference;
      throw failed(
        `the replay differs from the recording at ${(timeUs / 1e6).toFixed(6)} s, in ${kind}: ${text}. ` +
          'Replay it with the version of Chorale that recorded it',
      );
    }
  } catch (error) {
    if (error instanceof replaying.RecordingError) throw failed(error.message);
    throw error;
  } finally {
    recording?.close();
  }
}

async function run(
  { ReplayedDaemon, recordedInputs, recordedLog }: typeof Replaying,
  recording: Recording,
  options: ReplayOptions,
  output: Output,
): Promise<ReplayOutcome | undefined> {
  const untilUs = options.until === undefined ? undefined : readUntil(options.until, recording.header.startedMs);
  const { header, durationUs, inputs, stop, newest } = recording;
  const { version, startedMs } = header;
  const { nodeId } = header.options;
  const seconds = durationUs / 1e6;
  const verified = options.verify === true;
  const report = (event: object, text: string): void => show(output, options, event, () => text);
  report(
    { kind: 'recording', nodeId, version, timeMs: startedMs, seconds, inputs, stop },
    `-- node ${nodeId}, from ${formatTime(startedMs, 'hires')}, ${seconds.toFixed(3)} s${newest ? ' and a newest part' : ''}; ${STOP_REASONS[stop]}`,
  );
  const isDetailed = options.inputs === true;
  const showNewest = (): void => {
    if (newest === undefined || (untilUs ?? Infinity) < newest.first.timeUs) return;
    const timeMs = startedMs + newest.first.timeUs / 1000;
    const gap = `the inputs since ${formatTime(startedMs + durationUs / 1000, 'hires')} were overwritten or are damaged`;
    report(
      { kind: 'gap', timeMs },
      noteAt(timeMs, `${gap}; the newest part follows as it was recorded, without a replay`),
    );
    const lines = newest.lines();
    let line = lines.next();
    const showLines = (untilMs: number): void => {
      for (; !line.done && line.value.timeMs <= untilMs; line = lines.next()) {
        const { timeMs: atMs, severity, subsystem, text } = line.value;
        if (atMs >= Math.floor(timeMs))
          report(...logged(atMs, SEVERITIES.indexOf(severity as Severity), subsystem, text));
      }
    };
    for (const input of recordedInputs(newest, -1, untilUs, isDetailed)) {
      showLines(startedMs + input.timeUs / 1000);
      report(...told(startedMs, input, isDetailed));
    }
    showLines(startedMs + (untilUs ?? Infinity) / 1000);
  };
  if (isDetailed) {
    for (const input of recordedInputs(recording, -1, untilUs, true)) report(...told(startedMs, input, true));
    showNewest();
    return undefined;
  }
  if (version !== packageVersion() && !options.json) {
    output.err(`warning: Chorale ${version} recorded this, and ${packageVersion()} may behave differently`);
  }
  const daemon: Replaying.ReplayedDaemon = await ReplayedDaemon.create(recording, {
    verify: verified,
    plugins: options.plugins === true,
    loggerOf: (replayed) =>
      recordedLog(
        () => replayed.config.logging,
        (rank, subsystem, text) => report(...logged(replayed.replay.timeMs, rank, subsystem, text)),
      ),
    configured: (configuration) => report(...configured(daemon.replay.timeMs, configuration)),
  });
  const outcome = await daemon.replay.run(untilUs);
  if (outcome.difference !== undefined && !verified) {
    for (const input of recordedInputs(recording, outcome.timeUs, untilUs)) report(...told(startedMs, input, false));
  }
  const { timeMs, node } = daemon.replay;
  report(...state(timeMs, node.dump()));
  showNewest();
  const equal = verified ? `; outputs equal at all of ${outcome.compared} comparisons` : '';
  const summary = `-- replayed ${outcome.inputs} inputs, ${(outcome.timeUs / 1e6).toFixed(3)} s${equal}`;
  report({ kind: 'end', timeMs, stop, verified, ...outcome }, outcome.difference === undefined ? summary : '');
  return outcome;
}

/** An event for --json, and as text. */
type Shown = [event: object, text: string];

const noteAt = (timeMs: number, text: string): string => `${formatTime(timeMs, 'hires')} -- ${text}`;

/** As with `chorale dump`, the format of the state is not stable. */
function state(timeMs: number, dump: unknown): Shown {
  return [{ kind: 'state', timeMs, dump }, noteAt(timeMs, `the state:\n${plainJson(dump, 2)}`)];
}

function told(startedMs: number, { timeUs, subsystem, text, bytes }: RecordedInput, hasBytes: boolean): Shown {
  const event = { kind: 'told', timeMs: startedMs + timeUs / 1000, subsystem, text };
  const note = noteAt(event.timeMs, `input: [${subsystem}] ${text}`);
  if (!hasBytes || bytes === undefined) return [event, note];
  return [{ ...event, base64: Buffer.from(bytes).toString('base64') }, `${note}, ${bytes.length} bytes`];
}

function logged(timeMs: number, rank: number, subsystem: string, text: string): Shown {
  const event = { kind: 'log', timeMs, severity: SEVERITIES[rank]!, subsystem, text };
  const identity = { program: 'choraled', hostname: '', pid: 0 };
  return [event, formatLine({ ...event, rank, facility: 0 }, 'stderr', 'hires', identity)];
}

function configured(timeMs: number, { kind: type, ringId: id, members, joined, left }: Configuration): Shown {
  const ringId = formatRingId(id);
  const parts = [
    `${type} configuration ${ringId}: nodes ${members.join(' ')}`,
    ...(joined.length > 0 ? [`joined ${joined.join(' ')}`] : []),
    ...(left.length > 0 ? [`left ${left.join(' ')}`] : []),
  ];
  return [{ kind: 'configuration', timeMs, type, ringId, members, joined, left }, noteAt(timeMs, parts.join(', '))];
}

/** Returns microseconds since the start of the recording. */
function readUntil(text: string, startedMs: number): number {
  const seconds = Number(text);
  if (text.trim() !== '' && seconds >= 0) return seconds * 1e6;
  const time = Date.parse(text);
  // Date.parse would take a negative number for a year.
  if (Number.isNaN(seconds) && !Number.isNaN(time)) return (time - startedMs) * 1000;
  throw usage(`--until ${text}: give seconds since the start (12.5) or a date and time (2026-01-31T12:00:00)`);
}

const STOP_REASONS: Readonly<Record<Recording['stop'], string>> = {
  closed: 'until the daemon exited',
  full: 'until the file reached its size limit',
  behind: 'until the disk fell behind',
  'write failed': 'until a write failed',
  reentered: 'until the recorder was reentered',
  'cut off': 'truncated: the process was killed or the machine crashed',
};
