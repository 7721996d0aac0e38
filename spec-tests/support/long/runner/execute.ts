import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { logOf, type Outcome } from './records.js';
import { unmetNeeds, type Unit } from './units.js';

const SUPERVISE = join(import.meta.dirname, 'supervise');

/** Ends a unit that hangs where Mocha's timeout cannot: in a loop, or after its last test. */
const MAX_MINUTES = 60;
/** A simulation gets only the CPU time that the others leave, so `MAX_MINUTES` limits its CPU time. This ends a deadlock. */
const MAX_SIMULATION_MINUTES = 180;

/** Runs a unit in a laboratory of its own. Resolves when none of its processes and namespaces is left. */
export async function execute(unit: Unit, seed: number, interruption: AbortSignal): Promise<Outcome> {
  const unmet = unmetNeeds(unit);
  if (unmet.length > 0) return { result: 'NOT RUN', notes: [`It needs ${unmet.join(', ')}.`] };

  const isSimulation = unit.kind === 'simulation';
  const [program, ...words] = [
    ...(isSimulation ? ['nice', '-n', '19', 'prlimit', `--cpu=${60 * MAX_MINUTES}`] : []),
    ...[SUPERVISE, process.execPath, 'node_modules/mocha/bin/mocha.js', '--no-color', '--fail-zero'],
    ...(unit.file === undefined ? [] : ['--no-parallel', ...unit.filter, unit.file]),
  ];
  const env = {
    ...process.env,
    CHORALE_KEEP_BUILD: 'true',
    CHORALE_TIERS: isSimulation ? 'sim' : undefined,
    ...(unit.short ?? { CHORALE_LONG_TESTS: 'true', CHORALE_SEED: `${seed}` }),
    CHORALE_PART: unit.part,
    NETLAB: `lt${randomBytes(3).toString('hex')}`,
  };
  const began = performance.now();
  const log = openSync(logOf(unit), 'w');
  // Detached, so that it can still clean up after a signal to the runner's process group.
  const supervisor = spawn(program!, words, { env, detached: true, stdio: ['pipe', log, log] });
  closeSync(log);

  const notes: string[] = [];
  const stop = (): void => void supervisor.stdin!.destroy();
  const maxMinutes = isSimulation ? MAX_SIMULATION_MINUTES : MAX_MINUTES;
  const limit = setTimeout(() => {
    notes.push(`It was stopped after ${maxMinutes} minutes.`);
    stop();
  }, 60_000 * maxMinutes);
  interruption.addEventListener('abort', stop);
  const [code] = (await once(supervisor, 'close')) as [number | null];
  interruption.removeEventListener('abort', stop);
  clearTimeout(limit);

  const output = readFileSync(logOf(unit), 'utf8');
  notes.push(...(output.match(unit.short ? /^(FAILED:|Skipped tests in) .*/gm : /^(FAILED|SKIPPED): .*/gm) ?? []));
  const times = {
    seconds: Math.round(performance.now() - began) / 1000,
    cpuSeconds: Number(/^CPU time: (\S+) s$/m.exec(output)?.[1] ?? 0),
  };
  // Node.js also exits with 0 in the middle of a test that waits for nothing.
  if (code === 0 && /^ +\d+ passing/m.test(output))
    return { result: notes.length === 0 ? 'passed' : 'INCOMPLETE', notes, times };
  if (interruption.aborted) return { result: 'UNFINISHED', notes, times };
  notes.push(`Its output is in ${logOf(unit)}`, `To repeat: ${commandOf(unit, seed)}`);
  return { result: 'FAILED', notes, times };
}

function commandOf({ name, file, short }: Unit, seed: number): string {
  if (short === undefined) return `npm run search -- long --seed ${seed} ${name}`;
  return [...Object.entries(short).map((pair) => pair.join('=')), 'npx mocha', file ?? ''].join(' ').trim();
}
