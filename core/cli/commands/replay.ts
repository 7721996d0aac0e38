import { formatRingId } from '../../base/ring.js';
import type { Configuration } from '../../base/ring.js';
import { SEVERITIES } from '../../base/logger.js';
import { recordedInputs } from '../../recorder/recorded-inputs.js';
import { RecordingError, readRecording } from '../../recorder/recording.js';
import type { Recording } from '../../recorder/recording.js';
import type { ReplayOutcome } from '../../recorder/replay.js';
import { formatLine, formatTime } from '../../log/line.js';
import { plainJson } from '../../base/plain-json.js';
import { recordedLog } from '../../roles/replay/recorded-log.js';
import { ReplayedDaemon } from '../../roles/replay/replayed-daemon.js';
import { packageVersion } from '../../platform/version.js';
import { CommandError } from '../../command/context.js';
import type { Output } from '../../command/context.js';
import { CommandExit } from '../../command/exit-codes.js';

export interface ReplayOptions {
  readonly json?: true;
  readonly verify?: true;
  readonly plugins?: true;
  /** Seconds since the start of the recording, or a date and time. */
  readonly until?: string;
}

/**
 * Replays a recording and prints the node's log, membership changes and final state. Rejects with a CommandError if the recording
 * cannot be replayed or the replay diverges.
 */
export async function replay(file: string, options: ReplayOptions, output: Output): Promise<void> {
  let recording: Recording | undefined;
  try {
    recording = readRecording(file);
    const outcome = await run(recording, options, output);
    if (outcome.difference !== undefined) {
      const { timeUs, kind, text } = outcome.difference;
      throw new CommandError(
        CommandExit.FAILED,
        `the replay differs from the recording at ${(timeUs / 1e6).toFixed(6)} s, in ${kind}: ${text}. ` +
          'Replay it with the version of Chorale that recorded it',
      );
    }
  } catch (error) {
    if (error instanceof RecordingError) throw new CommandError(CommandExit.FAILED, error.message);
    throw error;
  } finally {
    recording?.close();
  }
}

async function run(recording: Recording, options: ReplayOptions, output: Output): Promise<ReplayOutcome> {
  const untilUs = options.until === undefined ? undefined : readUntil(options.until, recording.header.startedMs);
  const report = options.json === true ? new JsonReport(output) : new TextReport(output);
  report.begins(recording);
  const daemon: ReplayedDaemon = await ReplayedDaemon.create(recording, {
    verify: options.verify === true,
    plugins: options.plugins === true,
    loggerOf: (replayed) =>
      recordedLog(
        () => replayed.config.logging,
        (rank, subsystem, text) => report.logged(replayed.replay.timeMs, rank, subsystem, text),
      ),
    configured: (configuration) => report.configured(daemon.replay.timeMs, configuration),
  });
  const outcome = await daemon.replay.run(untilUs);
  if (outcome.difference !== undefined && options.verify !== true) {
    for (const { timeUs, subsystem, text } of recordedInputs(recording, outcome.timeUs, untilUs))
      report.unreplayedInput(recording.header.startedMs + timeUs / 1000, subsystem, text);
  }
  report.ends(recording, outcome, daemon.replay.timeMs, daemon.replay.node.dump(), options.verify === true);
  return outcome;
}

/** Returns microseconds since the start of the recording. */
function readUntil(text: string, startedMs: number): number {
  const seconds = Number(text);
  if (text.trim() !== '' && seconds >= 0) return seconds * 1e6;
  const time = Date.parse(text);
  // Date.parse would take a negative number for a year.
  if (Number.isNaN(seconds) && !Number.isNaN(time)) return (time - startedMs) * 1000;
  throw new CommandError(
    CommandExit.USAGE,
    `--until ${text}: give seconds since the start (12.5) or a date and time (2026-01-31T12:00:00)`,
  );
}

interface Report {
  begins(recording: Recording): void;
  logged(timeMs: number, rank: number, subsystem: string, text: string): void;
  configured(timeMs: number, configuration: Configuration): void;
  /** An input that the recorded node received after the replay diverged. */
  unreplayedInput(timeMs: number, subsystem: string, text: string): void;
  ends(recording: Recording, outcome: ReplayOutcome, timeMs: number, dump: unknown, verified: boolean): void;
}

class TextReport implements Report {
  constructor(private readonly output: Output) {}

  begins({ header, durationUs, stop }: Recording): void {
    const from = formatTime(header.startedMs, 'hires');
    this.output.out(
      `-- node ${header.options.nodeId}, from ${from}, ${(durationUs / 1e6).toFixed(3)} s; ${STOP_REASONS[stop]}`,
    );
    if (header.version !== packageVersion()) {
      this.output.err(
        `warning: Chorale ${header.version} recorded this, and ${packageVersion()} may behave differently`,
      );
    }
  }

  logged(timeMs: number, rank: number, subsystem: string, text: string): void {
    const line = { timeMs, rank, subsystem, text, facility: 0 };
    this.output.out(formatLine(line, 'stderr', 'hires', { program: 'choraled', hostname: '', pid: 0 }));
  }

  configured(timeMs: number, { kind, ringId, members, joined, left }: Configuration): void {
    const changes = [
      ...(joined.length > 0 ? [`joined ${joined.join(' ')}`] : []),
      ...(left.length > 0 ? [`left ${left.join(' ')}`] : []),
    ];
    const text = [`${kind} configuration ${formatRingId(ringId)}: nodes ${members.join(' ')}`, ...changes].join(', ');
    this.output.out(`${formatTime(timeMs, 'hires')} -- ${text}`);
  }

  unreplayedInput(timeMs: number, subsystem: string, text: string): void {
    this.output.out(`${formatTime(timeMs, 'hires')} -- input: [${subsystem}] ${text}`);
  }

  ends(_recording: Recording, outcome: ReplayOutcome, timeMs: number, dump: unknown, verified: boolean): void {
    this.output.out(`${formatTime(timeMs, 'hires')} -- the state:`);
    this.output.out(plainJson(dump, 2));
    if (outcome.difference !== undefined) return;
    const equal = verified ? `; outputs equal at all of ${outcome.compared} comparisons` : '';
    this.output.out(`-- replayed ${outcome.inputs} inputs, ${(outcome.timeUs / 1e6).toFixed(3)} s${equal}`);
  }
}

class JsonReport implements Report {
  constructor(private readonly output: Output) {}

  begins({ header, durationUs, inputs, stop }: Recording): void {
    const { version, startedMs, options } = header;
    const seconds = durationUs / 1e6;
    this.write({ kind: 'recording', nodeId: options.nodeId, version, timeMs: startedMs, seconds, inputs, stop });
  }

  logged(timeMs: number, rank: number, subsystem: string, text: string): void {
    this.write({ kind: 'log', timeMs, severity: SEVERITIES[rank]!, subsystem, text });
  }

  configured(timeMs: number, { kind: type, ringId, members, joined, left }: Configuration): void {
    this.write({ kind: 'configuration', timeMs, type, ringId: formatRingId(ringId), members, joined, left });
  }

  unreplayedInput(timeMs: number, subsystem: string, text: string): void {
    this.write({ kind: 'told', timeMs, subsystem, text });
  }

  ends({ stop }: Recording, outcome: ReplayOutcome, timeMs: number, dump: unknown, verified: boolean): void {
    this.write({ kind: 'state', timeMs, dump });
    this.write({ kind: 'end', timeMs, stop, verified, ...outcome });
  }

  private write(event: object): void {
    this.output.out(plainJson(event));
  }
}

const STOP_REASONS: Readonly<Record<Recording['stop'], string>> = {
  closed: 'until the daemon exited',
  full: 'until the file reached its size limit',
  behind: 'until the disk fell behind',
  'write failed': 'until a write failed',
  reentered: 'until the recorder was reentered',
  'cut off': 'truncated: the process was killed or the machine crashed',
};
