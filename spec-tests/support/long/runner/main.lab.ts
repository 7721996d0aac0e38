import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { getPriority, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { execFileSync } from '../../commands.js';
import { eventually } from '../../wait.js';

const CHECKOUT = resolve(import.meta.dirname, '../../../..');
const RUNNER = ['--import', join(CHECKOUT, 'spec-tests/support/sources.mjs'), join(import.meta.dirname, 'main.ts')];
const PRELUDE = `const fs = require('fs'), { execSync } = require('child_process');
const note = (...words) => fs.appendFileSync('notes', words.join(' ') + '\\n');`;

describe('npm run search -- long', function () {
  // One unit runs at the lowest priority.
  this.timeout(600_000);
  let cwd: string;
  const git = (...words: string[]): string =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@invalid', ...words], { cwd, encoding: 'utf8' });
  const notes = (): string[] => readFileSync(join(cwd, 'notes'), 'utf8').split('\n').slice(0, -1);
  const addUnit = (name: string, ...lines: string[]): void =>
    writeFileSync(join(cwd, `spec-tests/${name}.long.ts`), [PRELUDE, ...lines].join('\n'));

  /** Records a pass, by which the runner plans the unit's duration. */
  function addPass(name: string, minutes: number): void {
    const times = { seconds: 60 * minutes, cpuSeconds: 0 };
    const pass = { unit: `spec-tests/${name}.long.ts`, commit: 'c', seed: 1, result: 'passed', times };
    mkdirSync(join(cwd, '.long-tests'), { recursive: true });
    appendFileSync(join(cwd, '.long-tests/records.jsonl'), `\n${JSON.stringify(pass)}`);
  }

  function commit(): string {
    git('commit', '-q', '--allow-empty', '-m', 'A change');
    return git('rev-parse', '--short=8', 'HEAD').trim();
  }

  function start(...words: string[]) {
    const env = { PATH: process.env['PATH'] };
    const child = spawn(process.execPath, [...RUNNER, ...words], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
    return { child, ended: once(child, 'close').then(([code]) => ({ code: code as number, output })) };
  }

  async function run(expectedCode: number, ...words: string[]): Promise<string> {
    const { code, output } = await start(...words).ended;
    expect(code, output).to.equal(expectedCode);
    return output;
  }

  beforeEach(() => {
    cwd = mkdtempSync(join(tmpdir(), 'chorale-runner-'));
    for (const folder of ['spec-tests', 'examples']) mkdirSync(join(cwd, folder));
    symlinkSync(join(CHECKOUT, 'node_modules'), join(cwd, 'node_modules'));
    writeFileSync(join(cwd, '.gitignore'), '*');
    writeFileSync(join(cwd, 'notes'), '');
    git('init', '-q');
  });
  afterEach(() => rmSync(cwd, { recursive: true }));

  it('resumes after a fix with the same seed and selection, and reports the commit of each pass', async () => {
    const test = (title: string): string =>
      `it('${title}', () => note('${title}', process.env.CHORALE_SEED, require('os').getPriority()));`;
    addUnit('mixed.sim', test('timed @alone'), test('simulated'));
    addUnit('broken', "it('ends early', () => process.exit(0));");
    addUnit('unselected', test('unselected'));
    const first = commit();
    expect(await run(1, '--seed', '7', 'mixed', 'broken')).to.include('FAILED spec-tests/broken.long.ts');

    appendFileSync(join(cwd, '.long-tests/records.jsonl'), '\n{"unit":"cut sh');
    addUnit('broken', test('fixed'));
    const second = commit();
    expect(await run(0, '--resume')).to.include('3 of 3 units passed');
    expect(notes()).to.deep.equal(['simulated 7 19', `timed @alone 7 ${getPriority()}`, `fixed 7 ${getPriority()}`]);
    expect(await run(0, '--report'))
      .to.match(
        new RegExp(`^passed +spec-tests/mixed.sim.long.ts:alone +on ${first}, seed 7 +\\d+ s, CPU \\d+ s$`, 'm'),
      )
      .and.match(new RegExp(`^passed +spec-tests/broken.long.ts +on ${second},`, 'm'))
      .and.match(/^no record +spec-tests\/unselected/m);
  });

  it('begins a limited run with the oldest pass, and leaves out what does not fit', async () => {
    for (const name of ['a', 'b', 'c']) addUnit(name, `describe('@alone', () => it('notes', () => note('${name}')));`);
    addUnit('huge', "it('is long', () => note('huge'));");
    addPass('huge', 30);
    for (const name of ['b', 'a']) await run(0, `${name}.long`);
    expect(await run(0, '--minutes', '9')).to.include('need more than --minutes 9: spec-tests/huge.long.ts');
    expect(notes()).to.deep.equal(['b', 'a', 'c', 'b', 'a']);
  });

  it('stops a unit at the end of a limited run, which is no failure', async () => {
    addUnit('endless', "it('waits', () => new Promise(() => {})).timeout(200_000);");
    addPass('endless', 0.001);
    expect(await run(0, '--minutes', '0.25')).to.include('UNFINISHED spec-tests/endless.long.ts');
  });

  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    it(`leaves no process, namespace or pass after ${signal}`, async () => {
      addUnit(
        'endless',
        `it('waits', () => {
          if (process.getuid() === 0) execSync('ip netns add $NETLAB-n1');
          note(process.env.NETLAB, process.pid, Number(execSync('setsid env -i sleep 200 > /dev/null 2>&1 & echo $!')));
          return new Promise(() => {});
        }).timeout(200_000);`,
      );
      const { child, ended } = start();
      const [lab, ...pids] = (await eventually('the unit', () => notes()[0])).split(' ');
      const remains = (): string[] => [`/run/netns/${lab}-n1`, ...pids.map((pid) => `/proc/${pid}`)].filter(existsSync);
      expect(remains().length).to.be.at.least(2);
      child.kill(signal);
      expect((await ended).code).to.not.equal(0);
      if (signal === 'SIGKILL') await eventually('the cleanup', () => remains().length === 0);
      expect(remains()).to.deep.equal([]);
      expect(await run(0, '--resume', '--list')).to.equal('spec-tests/endless.long.ts\n');
    });
  }
});
