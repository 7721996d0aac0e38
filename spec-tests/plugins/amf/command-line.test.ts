import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { choraleProgram } from '../../../core/cli/commands/program.js';
import type { CommandIo } from '../../../core/client/command/command-io.js';
import amfFamily from '../../../plugins/amf/cli/index.js';
import { sharedIdentity, withShortNames } from '../../../plugins/amf/cli/identity.js';
import { review } from '../../../plugins/amf/cli/review.js';
import { stackOf } from '../../../plugins/amf/cli/stack.js';
import { Document } from '../../../plugins/amf/configuration/document.js';
import { readConfiguration } from '../../../plugins/amf/configuration/index.js';

const stack = (line: string, warnings: string[] = []) =>
  stackOf(line.replaceAll('@', 'ocf:heartbeat:').split(' '), warnings);

describe('AMF: the arguments of "add"', () => {
  it("reads pcs's operations, and tells them from parameters of the same name", () => {
    const warnings: string[] = [];
    const line =
      '@a timeout=7 op monitor interval=1min timeout=20 on-fail=block start interval=0s timeout=PT1M30S systemd:b op stop timeout=500ms';
    expect(
      stack(line, warnings).map(({ parameters, timings }) => [parameters, Object.fromEntries(timings)]),
    ).to.deep.equal([
      [{ timeout: '7' }, { monitorInterval: 60_000, monitorTimeout: 20_000, instantiateTimeout: 90_000 }],
      [{}, { terminateTimeout: 500, cleanupTimeout: 500 }],
    ]);
    expect(warnings).to.deep.equal(['on-fail=block of "op monitor" is ignored: AMF has no such setting']);
  });

  for (const words of [
    '',
    ' check',
    ' monitor',
    ' monitor ip=1',
    ' stop timeout=0',
    ' stop timeout=-1',
    ' stop timeout=3x',
    ' start interval=5',
  ])
    it(`refuses "op${words}"`, () => void expect(() => stack(`@a op${words}`)).to.throw('"op'));

  it('refuses white space around a value, which the configuration would drop', () => {
    expect(() => stackOf(['ocf:heartbeat:a', 'prefix=> '], [])).to.throw('prefix cannot begin or end with white space');
  });

  it('gives names that are distinct within 16 characters', () => {
    const first = withShortNames('a-b', stack('@c @iSCSILogicalUnit @iSCSILogicalUnit @c++'), []);
    const names = [...first, ...withShortNames('a', stack('@b-c'), first)].map(({ instance }) => instance);
    expect([names[0], new Set(names).size]).to.deep.equal(['a-b-c', 5]);
    for (const name of names) expect(name).to.match(/^[\w.-]{1,16}$/);
  });

  it('lets a change stop no copy that only its new parameters find', async () => {
    const [before, resources] = [
      stack('@Filesystem device=/d directory=/a'),
      stack('@Filesystem device=/d directory=/b'),
    ];
    const change = { name: 'a', before, resources, others: new Map(), hosts: [], activeOn: [], isEverywhere: false };
    const members = { inspect: () => Promise.resolve([]), runChecks: () => Promise.resolve([]) };
    expect((await review(change, members, {})).spared).to.deep.equal(['Filesystem']);
    expect((await review(change, members, { takeOver: true })).spared).to.deep.equal([]);
  });

  for (const [line, keys] of [
    ['@IPaddr ip=192.0.2.1 @IPaddr2 ip=192.0.2.1 nic=a', ['ip']],
    ['@IPaddr2 ip=fd00:0::A @IPv6addr ipv6addr=fd00::a', ['ip']],
    ['@LVM-activate vgname=a lvname=b @LVM volgrpname=a', ['vgname']],
    ['@pgsql @pgsql pgport=1', ['pgdata']],
    ['@pgsql @pgsql pgdata=/other', undefined],
  ] as const) {
    it(`compares ${line}`, () => {
      const [one, other] = stack(line);
      expect(sharedIdentity(one!, other!, [])).to.deep.equal(keys);
    });
  }
});

describe('AMF: the settings of a stack in a file', () => {
  it('keeps a parameter called "name" in a section, and those beside it', () => {
    const lines =
      'amf {|application {|name: a|nodes: n1|component {|name: c|agent: ocf:x:y|parameters {|name: web|image: i|}|}|}|}';
    const text = lines.replaceAll('|', '\n');
    for (const one of [text, Document.of(text, 'f').text]) {
      const [component] = readConfiguration(one, 'f').applications[0]!.groups[0]!.units[0]!.components;
      expect(component!.agent!.parameters).to.deep.equal({ name: 'web', image: 'i' });
    }
  });

  it('refuses an apartFrom that is unknown or mutual, and drops that of a removed application', () => {
    const of = (apartFrom: string) => ({ nodes: '*', apartFrom, components: { c: { agent: 'lsb:c' } } });
    const text = JSON.stringify({ applications: { a: of('b'), b: of('a') } });
    expect(() => readConfiguration(text, 'f')).to.throw('leads back');
    expect(() => readConfiguration(text.replace('"b"', '"x"'), 'f')).to.throw('"x", which is no application');
    expect(Document.of(text, 'f').withoutApplication('a').text).not.to.include('apartFrom');
  });
});

describe('AMF: a word that is no command', () => {
  async function answerTo(line: string): Promise<string> {
    let text = '';
    const io = { err: (more: string) => void (text += more) } as CommandIo;
    const program = choraleProgram(io, () => undefined, [amfFamily]);
    await rejects(program.parseAsync(line.split(' '), { from: 'user' }));
    return text;
  }

  it('gets the command that has its effect, or the list of commands', async () => {
    expect(await answerTo('amf stop shop')).to.contain('keep it stopped, run: chorale amf lock shop');
    expect(await answerTo('amf shop')).to.match(/unknown command 'amf shop': give one of status, .*move/);
  });
});
