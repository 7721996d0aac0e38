import { Command, InvalidArgumentError } from 'commander';
import { listsAffectedBy, mutationLists } from './lists.js';
import { mutationsIn, nameOf, type ListedMutation } from './mutation.js';
import { searchAll, type Verdict } from './search.js';

const MAX_SEEDS = 200;

const command = new Command('npm run search -- mutations')
  .description('Puts one deliberate bug at a time into the product, and searches for a seed that shows it.')
  .argument(
    '[name...]',
    'only the mutations of these sources, or of the *.mutations.ts that have one of these in their path',
  )
  .option('--grep <text>', 'only those whose `breaks` contains this')
  .option('--seed <number>', "try the seeds from this one on, and not the mutation's own first", wholeNumber)
  .option('--count <N>', 'try at most so many seeds for each', wholeNumber, MAX_SEEDS)
  .option('--lanes <N>', 'processes at a time', wholeNumber, 2)
  .option('--verbose', 'print the first violation of each')
  .parse();
const {
  grep = '',
  seed,
  count,
  lanes,
  verbose,
} = command.opts<{
  grep?: string;
  seed?: number;
  count: number;
  lanes: number;
  verbose?: true;
}>();

const named = await Promise.all((command.args.length > 0 ? command.args : ['']).map(mutationsNamed));
const unique = new Map(named.flat().map((mutation) => [`${mutation.list} ${mutation.index}`, mutation]));
const wanted = [...unique.values()].filter(({ breaks }) => breaks.includes(grep));
if (wanted.length === 0) command.error(`No mutation breaks "${grep}".`);
const verdicts = await searchAll(wanted, { from: seed, most: count, lanes, onVerdict: print });
const caught = verdicts.filter((verdict) => verdict.caught !== undefined).length;
console.log(`${caught} of ${verdicts.length} mutations were caught, in ${process.uptime().toFixed(0)} s.`);
if (caught < verdicts.length) process.exitCode = 1;

async function mutationsNamed(name: string): Promise<ListedMutation[]> {
  const all = mutationLists();
  const lists = new Set([...all.filter((list) => list.includes(name)), ...listsAffectedBy(name, all)]);
  const mutations = (await Promise.all([...lists].map(mutationsIn))).flat();
  const named = mutations.filter(({ list, file }) => file === name || list.includes(name));
  return named.length > 0 ? named : command.error(`"${name}" is no mutated source, and no part of a list's path.`);
}

function print({ mutation, caught, runs }: Verdict): void {
  const result = caught ? `seed ${caught.seed} violates "${caught.properties[0]}"` : `SURVIVED ${runs} seeds`;
  console.log(`${nameOf(mutation)}\n  ${result}`);
  if (verbose && caught) console.log(`  ${caught.text}`);
}

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('Give a whole number.');
  return Number(text);
}
