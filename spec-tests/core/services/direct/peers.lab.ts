// @cpus 1
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { execFileSync, spawnSync } from '../../../support/commands.js';
import { LONG, times } from '../../../support/effort.js';

const PROGRAM = fileURLToPath(new URL('peers.cc', import.meta.url));
const SOURCES = fileURLToPath(new URL('../../../../native/direct', import.meta.url));
const PARTS = ['peer.cc', 'incoming.cc', 'outgoing.cc'];

/** What breaks a promise, and has to be found: a file, what is there, and what is put in its place. */
const MUTATIONS: readonly (readonly [why: string, file: string, from: string, to: string])[] = [
  [
    'takes a packet again that has come',
    'incoming.cc',
    'if (number == next_)',
    'if (number == next_ || number + 1 == next_)',
  ],
  ['sends until the failure is told', 'peer.cc', ' - kQuiet', ''],
  [
    'forgets a message when it gives up',
    'outgoing.cc',
    '*tag = messages_.pop().tag;\n  return true;\n}\n\n}',
    'messages_.pop();\n  return GiveUp(tag);\n}\n\n}',
  ],
  [
    'calls delivered what has left',
    'outgoing.cc',
    '!Before(messages_.front().last, base_)',
    '!Before(messages_.front().last, unsent_)',
  ],
  ['never sends again', 'outgoing.cc', 'if (lost_ > 0) {', 'if (false) {'],
];

function compile(sources: string, to: string, ...flags: string[]): void {
  // One translation unit, because the standard headers take most of the time.
  const files = PARTS.flatMap((name) => ['-include', join(sources, name)]);
  const program = join(sources, 'peers.cc');
  const text = readFileSync(PROGRAM, 'utf8').replace('../../../../native/direct/peer.h', join(sources, 'peer.h'));
  writeFileSync(program, text);
  execFileSync('c++', ['-std=c++17', ...flags, '-o', to, program, ...files], { stdio: 'inherit' });
}

/** The rules by which messages travel between two programs, under every fault that a network and a machine have. */
describe('direct messages between simulated programs', function () {
  let directory: string;
  before(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-direct-'))));
  after(() => rmSync(directory, { recursive: true, force: true }));

  function copySources(name: string): string {
    const copy = join(directory, name);
    execFileSync('cp', ['-r', SOURCES, copy]);
    return copy;
  }

  it('are told once, in order, whole, in time, and not given to anybody after they failed', () => {
    const program = join(directory, 'peers');
    compile(copySources('sources'), program, '-O1', '-fsanitize=address,undefined', '-fno-sanitize-recover');
    const { status, stdout } = spawnSync(program, ['1', `${times(80)}`], { encoding: 'utf8' });
    expect(status, stdout).to.equal(0);
  });

  for (const [why, file, from, to] of LONG ? MUTATIONS : MUTATIONS.slice(0, 1)) {
    it(`are found to break their promises by one that ${why}`, () => {
      const sources = copySources(why.replaceAll(' ', '-'));
      const text = readFileSync(join(sources, file), 'utf8');
      expect(text).to.include(from);
      writeFileSync(join(sources, file), text.replace(from, to));
      const program = join(sources, 'program');
      compile(sources, program, '-O1', '-w');
      const { status, stdout } = spawnSync(program, ['1', '300'], { encoding: 'utf8' });
      expect(stdout).to.include('broken');
      expect(status).to.equal(1);
    });
  }
});
