import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { StoredResult } from 'chorale/sdk';
import { SUPPORTED_RELEASES } from './releases.js';
import { readReport, type Report } from './report.js';
import type { Shape } from './interface.js';

const FOLDER = import.meta.dirname;
const VERSIONS = readdirSync(FOLDER).filter((file) => file.endsWith('.json'));

/** Compiles only if generic code still gets an effect's result with its own type. */
export const keepsResult = <Result>(stored: StoredResult<Result>): Result => stored;

/** Types whose text says nothing about compatibility. programs.lab.ts compiles the released examples with them. */
const COMPILED =
  /^(defineService|Handlers|ServiceClient|Service(Definition|Description) (changes|reads|timers|migrate)|ServiceContext timers|FaultRunOptions (services|workload))\b/;

/** Types that were replaced by a compatible one: a property's promises more, and that of options accepts more. */
const COMPATIBLE: Readonly<Record<string, string>> = {
  "ServiceEngine['merging']": 'RequestMerging | undefined',
  'Operation<Q, R>': 'Operation<Q, R> & { readonly isLocal?: true; }',
  "Omit<StartNodeOptions, 'services'> & { readonly services?: readonly (string | URL)[]; }":
    "Omit<StartNodeOptions, 'services' | 'stateDir'> & { readonly services?: readonly (string | URL)[]; readonly stateDir?: string | false; }",
};

/** Types that now refuse a promise. spec-tests/core/sdk/synchronous-types.ts shows that synchronous code still compiles. */
const SYNCHRONOUS: Readonly<Record<string, string>> = {
  void: 'Synchronous',
  '(request: Q) => void': '(request: Q) => Synchronous',
  '(request: Q, context: CommandContext) => void': '(request: Q, context: CommandContext) => Synchronous',
  '(message: MessageView, sender: number) => void': 'SynchronousHandler<[ message: MessageView, sender: number ]>',
  '(client: Client, request: MessageView) => void': 'SynchronousHandler<[ client: Client, request: MessageView ]>',
  'ChangeHandler<Q, R>': 'ChangeHandler<Q, NoPromise<R, Then>>',
  'CallHandler<Q, R>': '(request: Q, call: OpenCall<R>) => NoPromise<R, Then> | typeof LATER',
};

/** Callbacks that get a further argument, which released implementations ignore. */
const STILL_IMPLEMENTED = ['FaultRunOptions check?(2): WorkloadTools has to be given now'];

/** Methods that return a value now, which released callers ignore. */
const NOW_RETURNED = ['PluginHost rehearse(): void, now HostedService[]'];

/** Deprecated names and members, which no page or example of 0.7.0 shows, and the types that only they have used. */
const DELETED = new RegExp(
  [
    '^(Answers|WorkloadOutage|outageWarning)( is gone|$)',
    '^(Group|Witness|CipherOptions) (multicast|unicast|multicastAs|lastMessage|lengthen|ask|answers|watch|legacyKey)\\b',
    '^\\w+ (promised|membersHeard|onMembersHeard|synchronizationSent|preparesStop|deploymentOf|isSated|accelerated)\\b',
    '^(HostedService (fenced|onSkipped)|PluginHost reserve|NodeBindings (answers|fatal)|Packing (withdraw|group))\\b',
    '^LeasedQuorum (condition|warning)\\b',
    '^ServiceRing (multicastAs|withdraw|lastMessage|lengthen)\\b',
    // Their types have named or included such members.
    '^(ChoraleNode window|NodeStatus tuning|RingExtensions membershipHints|ServiceRingExtensions (proxySend|appendInPlace)):',
  ].join('|'),
);

/** Only Chorale implements these, and they were optional only for the SDKs before 0.7.0. */
const NOW_REQUIRED = /^(Durability (lease|prepareStop|failures|checkpoint|repair)|DurabilityStatus conditions)\b/;

const isArgument = (part: string): boolean => /\(\d+\)$/.test(part);
const mayBeMissing = (type: string): boolean => type.startsWith('?');

/** What a program that was written for `released` would miss in `today`. */
function missing(name: string, released: Shape, today: Shape): string[] {
  const lost = Object.entries(released).filter(([part, type]) => {
    if (today[part] === type) return false;
    // Only generated operations have the members of `Exactly`, and each `serve` method has always thrown for the other kind.
    const now = today[part]?.replace(/ & (Exactly<'\w+', \w>|\{ readonly isOrdered\?: true; \})$/, '');
    if (now === undefined) return true;
    if (now === type || now === SYNCHRONOUS[type] || COMPILED.test(`${name} ${part}`)) return false;
    if (!isArgument(part)) return now !== COMPATIBLE[type];
    if (type === '?') return !mayBeMissing(now); // Its type was inferred from its default.
    return now !== `?${type}`;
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
    const released = JSON.parse(readFileSync(join(FOLDER, file), 'utf8')) as Report;

    for (const [path, names] of Object.entries(released.interface)) {
      it(`${file}: programs that import ${path.replace('.', 'chorale')} find what they use`, () => {
        const now = today.interface[path] ?? {};
        const lost = Object.entries(names).flatMap(([name, shape]) =>
          name in now ? missing(name, shape, now[name]!).map((part) => `${name} ${part}`) : [`${name} is gone`],
        );
        const isAllowed = (change: string): boolean =>
          [...STILL_IMPLEMENTED, ...NOW_RETURNED].includes(change) || DELETED.test(change) || NOW_REQUIRED.test(change);
        expect(lost.filter((change) => !isAllowed(change))).to.deep.equal([]);
      });
    }

    it(`${file}: each exported name can still be imported, also that of a type`, () => {
      const { exports } = released;
      expect(exports).to.have.all.keys(Object.keys(released.interface));
      for (const [path, names] of Object.entries(exports)) {
        const now = today.exports[path]?.split(' ') ?? [];
        const lost = names.split(' ').filter((name) => !now.includes(name) && !DELETED.test(name));
        expect(lost, path).to.deep.equal([]);
      }
    });

    it(`${file}: constants have their values, and what existed at run time still does`, () => {
      const changed = Object.entries(released.values).flatMap(([path, values]) =>
        Object.entries(values)
          .filter(([name, value]) => today.values[path]?.[name] !== value && !DELETED.test(name))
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

  it('there is a report of each supported release to compare with', () => {
    expect(VERSIONS).to.have.members(SUPPORTED_RELEASES.map(({ report }) => report));
  });
});
