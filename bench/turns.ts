/** Prints the longest turn of a daemon's event loop for every operation of every service, at its limits. See README.md. */
import { Command } from 'commander';
import { messageOf } from '../core/base/errors.js';
import { Rig } from './turns/rig.js';
import { selectRows } from './turns/row.js';
import type { Row, Scenario } from './turns/row.js';
import { SCENARIOS } from './turns/scenarios.js';

const LIMIT_MS = 25;
const ROW_TIMEOUT_MS = 600_000;

/** Returns false if the row has failed. */
async function measure(rig: Rig, title: string, row: Row): Promise<boolean> {
  const began = performance.now();
  const timeout = new Promise<never>((_, reject) => setTimeout(reject, ROW_TIMEOUT_MS, new Error('timeout')).unref());
  try {
    const { ms, stacks } = await Promise.race([row.run(rig).then(() => rig.longestTurn()), timeout]);
    const seconds = (performance.now() - began) / 1000;
    const note = ms <= LIMIT_MS ? '' : `  (${row.knownCause ?? 'OVER THE LIMIT'})`;
    if (ms > LIMIT_MS && row.knownCause === undefined) process.exitCode = 1;
    console.log(`${ms.toFixed(0).padStart(5)} ms ${seconds.toFixed(1).padStart(6)} s  ${title}${note}`);
    if (ms > LIMIT_MS) for (const stack of stacks) console.log(`${''.padEnd(21)}${stack}`);
    return true;
  } catch (error) {
    process.exitCode = 1;
    console.log(`${'FAILED'.padEnd(18)} ${title}: ${messageOf(error)}`);
    return false;
  }
}

async function run(scenario: Scenario, rows: readonly Row[]): Promise<void> {
  const rig = await Rig.create(scenario);
  try {
    await rig.start(1);
    await rig.longestTurn();
    for (const row of rows)
      if (!(await measure(rig, `${scenario.name}: ${row.title}`, row)) && row.prepares) throw new Error(rig.log);
  } catch (error) {
    process.exitCode = 1;
    console.log(`${scenario.name} ends early:\n${messageOf(error)}`);
  } finally {
    await rig.close();
  }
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
  else if (rows.length > 0) await run(scenario, rows);
}
