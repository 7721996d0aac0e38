/** `npm run search`: its first argument selects a program, which parses the others. */

const FENCE_SEARCH = '../plugins/fence/search/main.js';

const SEARCHES = new Map([
  ['sim', { module: './sim/command/main.js', subject: 'simulated rings under random faults' }],
  ['fence', { module: FENCE_SEARCH, subject: 'the promises of fencing, in random histories' }],
  ['whole', { module: FENCE_SEARCH, subject: 'whole daemons with clients and commands, in random histories' }],
  ['mutations', { module: './mutations/main.js', subject: 'deliberate bugs, which the scenarios must find' }],
  ['long', { module: './long/runner/main.js', subject: 'the long suites, and every seeded file at full size' }],
]);

const USAGE = `Usage: npm run search -- NAME [--seed N] [options]

${[...SEARCHES].map(([name, { subject }]) => `  ${name.padEnd(11)}${subject}`).join('\n')}

Any other NAME selects the long tests that have it in their path. --help after a NAME lists its options.`;

const [name = '', ...words] = process.argv.slice(2);
if (name === '--help') console.log(USAGE);
else if (name === '' || name.startsWith('-')) {
  console.error(USAGE);
  process.exitCode = 2;
} else {
  process.argv.splice(2, Infinity, ...argumentsOfProgram());
  await import((SEARCHES.get(name) ?? SEARCHES.get('long')!).module);
}

function argumentsOfProgram(): string[] {
  if (!SEARCHES.has(name)) return [name, ...words];
  if (SEARCHES.get(name)!.module !== FENCE_SEARCH) return words;
  // That program takes only a range of seeds. A `--count` of the user comes later, and so wins.
  const ranged = words.map((word) => word.replace(/^--seed(?==|$)/, '--from'));
  const isOneSeed = ranged.some((word, at) => word !== words[at]);
  return [...(name === 'whole' ? ['--whole'] : []), ...(isOneSeed ? ['--count', '1'] : []), ...ranged];
}
