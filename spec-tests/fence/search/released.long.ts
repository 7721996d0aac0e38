// @simulation
// @minutes 3
import { expect } from 'chai';
import { needsReleases } from '../../released/builds.js';
import { settingOf } from './generator.js';
import { formatHistory, formatSetting, onRelease, parseHistory } from './history.js';
import { exploreRelease, replay } from './play.js';
import { Property } from './properties.js';
import { FAULTY_RELEASE, MIXED_REGRESSIONS, POWER_HISTORIES, REGRESSIONS } from './regressions.js';

const MAX_SEED = 20_000;

/** Each with the settings that can have it, its property, and a pattern for the violation's text followed by the history. */
const KNOWN_FAULTS = [
  ['a port that opens beside an old copy', /fabric rgmanager/, Property.ONE_COPY, /^the port/],
  ['a second copy from an outdated domain', /^lms 3 (off|reboot) rgmanager/, Property.ONE_COPY, /starts the work/],
  [
    'a node that leaves before its work stops',
    /^majority 3 .* 5000 /,
    Property.WORK_RETURNS,
    /(outside|stopping)[a-z ]* active/,
  ],
  ['a quorate survivor that fences nobody', /^ffsplit 2 (?!watchdog)/, Property.WORK_RETURNS, /victim quorate/],
  ['a forgotten fabric fencing', /fabric/, Property.OPEN_PORT, /starts the work/],
  ['a stopped victim after a new disk', /^majority 3 (?!watchdog)/, Property.NO_STOPPED_VICTIM, /wipe/],
] as const;

describe(`fence: the search, with the plugins of ${FAULTY_RELEASE}`, function () {
  this.timeout(1_800_000);
  needsReleases(FAULTY_RELEASE);

  for (const [name, settings, property, pattern] of KNOWN_FAULTS) {
    it(`finds ${name}`, async () => {
      for (let seed = 1; seed <= MAX_SEED; seed++) {
        const setting = settingOf(seed, []);
        if (!settings.test(formatSetting(setting))) continue;
        const { history, violation } = await exploreRelease(setting, FAULTY_RELEASE);
        if (violation?.property !== property) continue;
        const text = `${violation.text}: '${formatHistory(history)}'`;
        if (pattern.test(text)) return console.log(text);
      }
      expect.fail(`none of ${MAX_SEED} seeds shows it`);
    });
  }

  for (const { name, history, violated } of REGRESSIONS.filter((one) => one.violated !== undefined)) {
    it(`fails on all nodes: ${name}`, async () => {
      const { setting, steps } = parseHistory(history);
      const { violation } = await replay({ setting: onRelease(setting, FAULTY_RELEASE), steps });
      expect(violation?.property).to.equal(violated);
    });
  }

  for (const { name, history } of MIXED_REGRESSIONS) {
    it(`passes on a mixed ring: ${name}`, async () => {
      expect((await replay(parseHistory(history))).violation).to.equal(undefined);
    });
  }
});

describe('fence: the search, with the plugins of 0.6.0', function () {
  const commit = 'f1d3a497';
  this.timeout(600_000);
  needsReleases(commit);

  for (const [name, property] of [
    ['two pauses in a backup cut no power', Property.RIDES_OUT],
    ['a reboot that costs quorum ends with the node on', Property.ENDS_ON],
    ['a pair without wait_for_all does not fence in a loop', Property.TWO_CUTS],
  ] as const) {
    it(`fails on all nodes: ${name}`, async () => {
      const { setting, steps } = parseHistory(POWER_HISTORIES[name]);
      const { violation } = await replay({ setting: onRelease(setting, commit, true), steps });
      expect(violation?.property).to.equal(property);
    });
  }
});
