/** Prints the longest turn of a daemon's event loop for every operation of every service, at its limits. See README.md. */
import { Command } from 'commander';
import { messageOf } from '../core/base/errors.js';
import { KNOWN_TURNS } from './turns/known.js';
import { Rig } from './turns/rig.js';
import { selectRows, type Row, type Scenario } from './turns/row.js';
import { SCENARIOS } from './turns/scenarios.js';

const LIMIT_MS = 25;
/** On a busy machine the same turn can take this many times its usual CPU time. */
const NOISE = 2;
const ROW_TIMEOUT_MS = 180_000;

async function measure(rig: Rig, title: string, row: Row): Promise<'passed' | 'doubtful' | 'slow' | 'failed'> {
  const began = performance.now();
  const timeout = new Promise<never>((_, reject) => setTimeout(reject, ROW_TIMEOUT_MS, new Error('timeout')).unref());
  try {
    const { ms, stacks } = await Promise.race([row.run(rig).then(() => rig.longestTurn()), timeout]);
    const seconds = (performance.now() - began) / 1000;
    const known = KNOWN_TURNS.find(({ rows }) => rows.test(title));
    const limit = known === undefined ? LIMIT_MS : NOISE * known.ms;
    const note =
      ms <= LIMIT_MS ? '' : `  (${ms > limit ? 'OVER THE LIMIT' : `up to ${known!.ms} ms: ${known!.cause}`})`;
    console.log(`${ms.toFixed(0).padStart(5)} ms ${seconds.toFixed(1).padStart(6)} s  ${title}${note}`);
    if (ms > LIMIT_MS) for (const stack of stacks) console.log(`${''.padEnd(21)}${stack}`);
    return ms <= limit ? 'passed' : ms <= NOISE * LIMIT_MS ? 'doubtful' : 'slow';
  } catch (error) {
    console.log(`${'FAILED'.padEnd(18)} ${title}: ${messageOf(error)}`);
    return 'failed';
  }
}

/** Returns the titles of the rows that noise may have taken above the limit. */
async function run(scenario: Scenario, rows: readonly Row[]): Promise<string[]> {
  const doubtful: string[] = [];
  const rig = await Rig.create(scenario);
  try {
    await rig.start(1);
    await rig.longestTurn();
    for (const row of rows) {
      const result = await measure(rig, `${scenario.name}: ${row.title}`, row);
      if (result === 'doubtful') doubtful.push(row.title);
      else if (result !== 'passed') process.exitCode = 1;
      if (result === 'failed' && row.prepares) throw new Error(rig.log);
    }
  } catch (error) {
    process.exitCode = 1;
    console.log(`${scenario.name} ends early:\n${messageOf(error)}`);
  } finally {
    await rig.close();
  }
  return doubtful;
}

async function runAndConfirm(scenario: Scenario, rows: readonly Row[]): Promise<void> {
  const doubtful = await run(scenario, rows);
  if (doubtful.length === 0) return;
  console.log(`${scenario.name}: the rows above the limit are measured again`);
  const again = await run(scenario, selectRows(scenario, doubtful));
  if (again.some((title) => doubtful.includes(title))) process.exitCode = 1;
}

const command = new Command('turns')
  .description(`Measure the CPU time of the longest turn, without garbage collection. The limit is ${LIMIT_MS} ms.`)
  .argument('[patterns...]', 'regular expressions for "SCENARIO: ROW"; the rows that prepare a match run too')
  .option('--list', 'only print the rows')
  .option('--profile', 'print the most frequent stacks of a turn above the limit')
  .parse();
if (command.opts()['profile']) process.env['CHORALE_TURNS_PROFILE'] = 'yes';

for (const scenario of SCENARIOS) {
  const rows = selectRows(scenario, command.args);
  if (command.opts()['list']) for (const { title } of rows) console.log(`${scenario.name}: ${title}`);
  else if (rows.length > 0) await runAndConfirm(scenario, rows);
}
