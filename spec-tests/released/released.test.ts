import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { TakeOptions, WaitOptions } from 'chorale';
import type { WriteVectorElement, WriteVectorInput } from 'chorale/ckpt';
import type { MsgMessage, MsgMessageInput } from 'chorale/msg';
import type { Bytes, LibraryOptions } from 'chorale/sdk/library';
import type { LibraryBindings, StoredResult } from 'chorale/sdk';
import type { CmapInput, CmapTypes } from '../../core/client/cmap/values.js';
import type { ConnectOptions } from '../../core/client/connect.js';
import type { SignalName } from '../../core/client/sam/channel.js';
import { RELEASES } from './releases.js';
import { readReport, type Report } from './report.js';
import type { EmbeddedOptions, StartNodeOptions } from '../../core/client/embedded/options.js';
import type { Shape } from './interface.js';

const FOLDER = import.meta.dirname;
const VERSIONS = readdirSync(FOLDER).filter((file) => file.endsWith('.json'));

/** Compiles only if every `From` is a `To`. It backs the tables below, which compare text. */
type Assignable<To, From extends To> = [To, From];
export type Proofs =
  | Assignable<LibraryOptions, LibraryBindings | ConnectOptions>
  | Assignable<SignalName, NodeJS.Signals>
  | Assignable<Readonly<Record<string, string | undefined>>, NodeJS.ProcessEnv>
  | Assignable<TakeOptions, Pick<WaitOptions, 'signal'>>
  | Assignable<EmbeddedOptions, StartNodeOptions>
  | Assignable<Bytes, Uint8Array>
  | Assignable<CmapInput, CmapTypes>
  | Assignable<MsgMessageInput, MsgMessage>
  | Assignable<WriteVectorInput, WriteVectorElement>;

/** Compiles only if generic code still gets an effect's result with its own type. */
export const keepsResult = <Result>(stored: StoredResult<Result>): Result => stored;

/** Types of arguments that were replaced by one that accepts more. */
const WIDER: Readonly<Record<string, string>> = {
  '?{ readonly instance?: string | undefined; readonly path?: string | undefined; }': '?DaemonAddress',
  '?OrderedOptions': "?OrderedOptions & Pick<Operation<Q, R>, 'validate'>",
  LibraryBindings: 'LibraryOptions',
  ConnectOptions: 'LibraryOptions',
  'NodeJS.Signals': 'SignalName',
  'NodeJS.ProcessEnv': 'Environment',
  StartNodeOptions: 'EmbeddedOptions',
  Uint8Array: 'Bytes',
  CmapClient: 'CmapClient | ObjectStore',
  "?Pick<WaitOptions, 'signal'>": '?TakeOptions',
  // They differ only for a result with a Date, which no release has passed to `done`.
  'NoInfer<Result>': 'NoInfer<StoredResult<Result>>',
  MsgMessage: 'MsgMessageInput',
  WriteVectorElement: 'WriteVectorInput',
};

const HOST_CHECK =
  "(configuration: Pick<ConfigurationView, 'get' | 'keys'>) => Promise<{ readonly errors: readonly string[];";

/** Types whose text says nothing about compatibility. programs.test.ts compiles the programs of each release with them. */
const COMPILED =
  /^(defineService|Handlers|ServiceClient|Service(Definition|Description) (changes|reads|timers|migrate)|ServiceContext timers|FaultRunOptions (services|workload))\b/;

/** Types of properties that were replaced by one that promises more. */
const NARROWER: Readonly<Record<string, string>> = {
  '?RingTuning & { readonly agreed: boolean; }':
    '?RingTuning & { readonly agreed: boolean; readonly accelerated: number; }',
  '{ readonly version: number; readonly isLocal: boolean; }':
    '{ readonly version: number; readonly isLocal: boolean; readonly notes?: readonly string[]; }',
  [`${HOST_CHECK} readonly warnings: readonly string[]; }>`]: `${HOST_CHECK} readonly hazards?: readonly string[]; readonly warnings: readonly string[]; }>`,
  'readonly { readonly name: string; readonly devices: readonly string[]; }[]': 'readonly MethodStatus[]',
  'Operation<Q, R>': 'Operation<Q, R> & { readonly isLocal?: true; }',
  RingTuning: 'Required<RingTuning>',
  'TuningLimits | undefined': 'Required<TuningLimits> | undefined',
  '{ readonly isSated: boolean; }': 'SendQueue',
  "Pick<Ring, 'hasEnoughQueued' | 'extensions'>": 'SendQueue',
};

/** Types that now refuse a promise. spec-tests/sdk/synchronous-types.ts shows that synchronous code still compiles. */
const SYNCHRONOUS: Readonly<Record<string, string>> = {
  void: 'Synchronous',
  '(request: Q) => void': '(request: Q) => Synchronous',
  '(request: Q, context: CommandContext) => void': '(request: Q, context: CommandContext) => Synchronous',
  '(message: MessageView, sender: number) => void': 'SynchronousHandler<[ message: MessageView, sender: number ]>',
  '(client: Client, request: MessageView) => void': 'SynchronousHandler<[ client: Client, request: MessageView ]>',
  'ChangeHandler<Q, R>': 'ChangeHandler<Q, NoPromise<R, Then>>',
  'CallHandler<Q, R>': '(request: Q, call: OpenCall<R>) => NoPromise<R, Then> | typeof LATER',
};

/** Types that no path exports, so that programs cannot have named them. Their parts are compared under the new name. */
const RENAMED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '0.1.0.json': { RingRoom: 'RequestRoom' },
  '4eb924b.json': { Happening: 'ScheduledEvent', Departure: 'MemberLoss' },
  '9951e65b.json': { Departure: 'MemberLoss' },
  '2106772f.json': { Departure: 'MemberLoss' },
};

/** Changes of abstract methods that old implementations fit: a further argument, and a wider result. */
const STILL_IMPLEMENTED = [
  'FaultRunOptions check?(2): WorkloadTools has to be given now',
  'ReplicatedEngine ownersGone(1): boolean has to be given now',
  'ReplicatedEngine snapshot(): Iterable<Uint8Array>, now Iterable<SnapshotRecord<S>>',
];

/** Base types of arguments that leave out more, which the derived type declares again, wider. */
const REDECLARED: Readonly<Record<string, string>> = {
  "extends Omit<CmapTypes, 'i64' | 'u64'>": "extends Omit<CmapTypes, 'i64' | 'u64' | 'binary'>",
};

/**
 * Properties that were released both as required and as optional. Programs pass these types in, so they stay optional, and
 * Chorale returns them as `Required`. No other property may become optional: that breaks the programs that read it.
 */
const NOW_OPTIONAL = ['RingTuning accelerated', 'TuningLimits accelerated'];

/** Methods of interfaces that programs implement and Chorale no longer calls. They are optional now, so old implementations still fit. */
const NO_LONGER_CALLED = /^Witness (ask|answers|watch)\(/;

/** Only an internal constructor names this class, and no program can get hold of an instance. */
const UNREACHABLE = /^Workers jobs\(/;

/** Constants that were released with two values. The later one stays. */
const REPLACED_VALUES = ['4eb924b.json Damage.TORN'];

const isArgument = (part: string): boolean => /\(\d+\)$/.test(part);
const mayBeMissing = (type: string): boolean => type.startsWith('?');

/** What a program that was written for `released` would miss in `today`. */
function missing(name: string, released: Shape, today: Shape): string[] {
  const lost = Object.entries(released).filter(([part, type]) => {
    const now = today[part];
    if (UNREACHABLE.test(`${name} ${part}`)) return false;
    if (NO_LONGER_CALLED.test(`${name} ${part}`)) return today[part.replace('(', '?(')] !== type;
    if (now === undefined) return !((REDECLARED[part] ?? '') in today);
    if (now === type || now === SYNCHRONOUS[type] || COMPILED.test(`${name} ${part}`)) return false;
    if (!isArgument(part)) {
      return now !== NARROWER[type] && !(now === `?${type}` && NOW_OPTIONAL.includes(`${name} ${part}`));
    }
    if (type === '?') return !mayBeMissing(now); // Its type was inferred from its default.
    const wider = WIDER[type] ?? type.replace(/[\w.]+/g, (word) => WIDER[word] ?? word);
    return ![`?${type}`, wider, `?${wider}`].includes(now);
  });
  const wanted = Object.entries(today).filter(
    ([part, type]) =>
      isArgument(part) && !mayBeMissing(type) && !(part in released) && part.replace(/\d+/, '') in released,
  );
  return [
    ...lost.map(([part, type]) => `${part}: ${type}, now ${today[part] ?? 'gone'}`),
    ...wanted.map(([part, type]) => `${part}: ${type} has to be given now`),
  ];
}

describe('what was released', () => {
  let today: Report;
  before(async () => {
    today = await readReport();
  });

  for (const file of VERSIONS) {
    const text = readFileSync(join(FOLDER, file), 'utf8');
    const released = JSON.parse(text.replace(/\b[A-Z]\w+/g, (word) => RENAMED[file]?.[word] ?? word)) as Report;

    for (const [path, names] of Object.entries(released.interface)) {
      it(`${file}: programs that import ${path.replace('.', 'chorale')} find what they use`, () => {
        const now = today.interface[path] ?? {};
        const lost = Object.entries(names).flatMap(([name, shape]) =>
          name in now ? missing(name, shape, now[name]!).map((part) => `${name} ${part}`) : [`${name} is gone`],
        );
        expect(lost.filter((change) => !STILL_IMPLEMENTED.includes(change))).to.deep.equal([]);
      });
    }

    it(`${file}: each exported name can still be imported, also that of a type`, () => {
      const { exports } = JSON.parse(text) as Report;
      expect(exports).to.have.all.keys(Object.keys(released.interface));
      for (const [path, names] of Object.entries(exports)) {
        const now = today.exports[path]?.split(' ') ?? [];
        const lost = names.split(' ').filter((name) => !now.includes(name));
        expect(lost, path).to.deep.equal([]);
      }
    });

    it(`${file}: constants have their values, and what existed at run time still does`, () => {
      const changed = Object.entries(released.values).flatMap(([path, values]) =>
        Object.entries(values)
          .filter(
            ([name, value]) => today.values[path]?.[name] !== value && !REPLACED_VALUES.includes(`${file} ${name}`),
          )
          .map(([name, value]) => `${path} ${name}: ${value}, now ${today.values[path]?.[name] ?? 'gone'}`),
      );
      expect(changed).to.deep.equal([]);
    });

    it(`${file}: scripts find their commands and options, and need give no more`, () => {
      const kind = (word: string): string => word.replace(/<.*>|\[.*\]/, '<>');
      for (const [command, words] of Object.entries(released.commandLines)) {
        const now = today.commandLines[command];
        expect(now, command).to.not.equal(undefined);
        expect(now!.map(kind), command).to.include.members(words.map(kind));
        const needed = (all: readonly string[]): number => all.filter((word) => word.startsWith('<')).length;
        expect(needed(now!), command).to.be.at.most(needed(words));
      }
    });
  }

  it('a property that has become optional is a break, an argument is not', () => {
    expect(missing('Status', { count: 'number' }, { count: '?number' })).to.have.length(1);
    expect(missing('open', { '(0)': 'number' }, { '(0)': '?number' })).to.have.length(0);
  });

  it('there is a report of each release to compare with', () => {
    expect(VERSIONS).to.have.members(RELEASES.map(({ report }) => report));
  });
});
