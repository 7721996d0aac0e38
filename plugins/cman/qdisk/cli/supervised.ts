import { open } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import type { CommandIo } from 'chorale/sdk/cli';
import { LineKind, resetFileOf, type DiskUse, type ResetRecord } from '../program-output.js';

/** The machine's own disk may hang together with the quorum disk, and must not hold up a reset. */
const RECORD_MS = 300;
/** With these limits, a state fits into the longest line that the daemon reads. */
const PROBLEM_LENGTH = 200;
const PROGRAMS_LENGTH = 300;

/** Returns a function that prints the state for the daemon when it has changed. */
export function statePrinter(io: CommandIo): (use: DiskUse) => void {
  let last = '';
  return (use) => {
    const failing = use.failing.map((program) => program.slice(0, PROGRAMS_LENGTH / use.failing.length));
    const line = `${LineKind.STATE}: ${JSON.stringify({ ...use, failing, problem: use.problem?.slice(0, PROBLEM_LENGTH) })}`;
    if (line !== last) io.err(line);
    last = line;
  };
}

/** Stores the reason in the working directory, which is the daemon's state directory. It never rejects. */
export async function recordReset(nodeId: number, reason: string): Promise<void> {
  const record: ResetRecord = { timeMs: Date.now(), reason };
  const write = async (): Promise<void> => {
    await using file = await open(resetFileOf(nodeId), 'w', 0o600);
    await file.writeFile(JSON.stringify(record));
    await using directory = await open('.');
    await Promise.all([file.sync(), directory.sync()]);
  };
  await Promise.race([write().catch(() => undefined), delay(RECORD_MS)]);
}
