import { spawn } from 'node:child_process';
import { expect } from 'chai';
import { nameOf } from '../../../bench/compare/plan.js';
import { rowsOf, type Measurement, type Row } from '../../../bench/compare/results.js';
import { markdownOf, textOf } from '../../../bench/compare/table.js';
import { Member, MemberGroup } from '../../../bench/cpg/member-group.js';
import { stackOf } from '../../../bench/jgroups/stack.js';
import { jobOf, jobsOf, measured, reportWith } from './fixture.js';

const flood = jobOf('members', 'group flood', 1000);
const ping = jobOf('members', 'group ping', 64);
const rates = [
  ...measured(flood, 'chorale/cpg', 'messagesPerSecond', 220_000, 240_000),
  ...measured(flood, 'jgroups', 'messagesPerSecond', 200_000),
  ...measured(flood, 'chorale', 'messagesPerSecond', 150_000),
  ...measured(flood, 'corosync', 'messagesPerSecond', 33_000),
];

describe('the comparison of programs that talk to each other', () => {
  const rowOf = (...measurements: Measurement[]): Row => rowsOf([flood, ping], measurements)[0]!;

  it('holds chorale/cpg against JGroups, and libcpg on Chorale against libcpg on Corosync', () => {
    const { ratio, goal, met, besideJGroups } = rowOf(...rates);
    expect([ratio!.toFixed(2), goal, met]).to.deep.equal(['4.55', '5x or more', false]);
    expect([besideJGroups!.ratio.toFixed(2), besideJGroups!.met]).to.deep.equal(['1.15', true]);
  });

  it("asks for 1.5 times JGroups' rate of large messages, and for 80 % of the clients' bound with short ones", () => {
    const [short, large] = [jobOf('members', 'group flood', 64), jobOf('members', 'group flood', 8192)];
    const rows = (times: number, percent: number): Row[] =>
      rowsOf(
        [short, large],
        [
          ...measured(short, 'chorale', 'percentOfBound', percent),
          ...measured(large, 'chorale/cpg', 'megabytesPerSecond', 100 * times),
          ...measured(large, 'jgroups', 'megabytesPerSecond', 100),
        ],
      );
    const met = ([, bound, rate]: Row[]): unknown[] => [bound!.met, rate!.besideJGroups!.met];
    expect(rows(1, 1).map(({ goal }) => goal)).to.deep.equal(['', '80 or more', '5x or more']);
    expect(met(rows(1.4, 79))).to.deep.equal([false, false]);
    expect(met(rows(1.5, 80))).to.deep.equal([true, true]);
  });

  it('asks for half of the time of Corosync for a ping, and for less than that of JGroups', () => {
    const row = rowOf(
      ...measured(ping, 'chorale/cpg', 'microsecondsP50', 120),
      ...measured(ping, 'jgroups', 'microsecondsP50', 100),
      ...measured(ping, 'chorale', 'microsecondsP50', 50),
      ...measured(ping, 'corosync', 'microsecondsP50', 100),
    );
    expect([row.goal, row.met, row.besideJGroups!.met]).to.deep.equal(['0.5x or less', true, false]);
  });

  it('has nobody ahead who lost a message', () => {
    const lost = {
      ring: flood.ring.name,
      work: nameOf(flood.work),
      system: 'chorale/cpg' as const,
      run: 3,
      error: 'lost',
    };
    expect(rowOf(...rates, lost).besideJGroups!.met).to.equal(false);
  });

  it("shows JGroups' clear text on each ring in clear text, and not on the encrypted one", () => {
    const rows = rowsOf(jobsOf('members'), measured(flood, 'jgroups', 'messagesPerSecond', 200_000));
    expect(rows.map(({ ring }) => ring)).to.deep.equal(['3 members, udpu', '3 members, knet']);
  });

  it('has a line a work, a column a program, and what is asked', () => {
    expect(textOf(reportWith(['members'], rates))).to.match(
      /flood 1000 B from one │ messages\/s │ 230,000 +│ 200,000 │ 1\.15 +│ yes +│ 150,000 +│ 33,000 +│ 4\.55 +│ 5x or more │ no/,
    );
  });

  it('says what to install where JGroups is missing, once', () => {
    const needs = "Debian's libjgroups-java";
    const missing = [flood, ping].map(({ ring, work }) => {
      return { ring: ring.name, work: nameOf(work), system: 'jgroups' as const, run: 1, needs };
    });
    const others = rates.filter(({ system }) => system !== 'jgroups');
    for (const text of [textOf, (report: Parameters<typeof textOf>[0]) => markdownOf(report, 'picture.svg')]) {
      const shown = text(reportWith(['members'], [...others, ...missing]));
      expect(shown).to.match(/230,000 +. not installed/);
      expect(shown.match(/JGroups was not measured: install Debian's libjgroups-java\./g)).to.have.length(1);
      expect(shown).to.not.include('Failed');
    }
  });
});

describe('a group of programs', () => {
  /** Members that give these answers, whatever they are told. */
  function groupOf(...answers: string[]): MemberGroup {
    const script = 'read -r command; echo "$0"; echo "no more" >&2';
    return new MemberGroup(
      answers.map((answer) => new Member(spawn('bash', ['-c', script, answer], { stdio: 'pipe' }))),
    );
  }
  const FLOOD = { size: 64, senders: 'one', warmSeconds: 0, seconds: 0.01 } as const;
  const refusal = (work: Promise<unknown>): Promise<string> => {
    return work.then(
      () => 'none',
      (error: Error) => error.message,
    );
  };

  it('is as quick as its slowest reader', async () => {
    const group = groupOf('{"rate":7,"errors":0,"drained":true}', '{"rate":5,"errors":0,"drained":true}');
    expect((await group.flood(FLOOD)).messagesPerSecond).to.equal(5);
  });

  it('fails with a member that lost a message, or did not hear the end', async () => {
    const good = '{"rate":7,"errors":0,"drained":true}';
    for (const bad of ['{"rate":7,"errors":1,"drained":true}', '{"rate":7,"errors":0,"drained":false}']) {
      expect(await refusal(groupOf(good, bad).flood(FLOOD))).to.include('a message was lost');
    }
  });

  it('fails with a member that has ended, and tells its last words', async () => {
    const group = groupOf('{"p50":50,"p99":90,"errors":0}', '{"p50":60,"p99":95,"errors":0}');
    expect(await group.ping(64, 1, 1)).to.deep.equal({ microsecondsP50: 60, microsecondsP99: 95 });
    expect(await refusal(group.ping(64, 1, 1))).to.equal('a member has ended: no more');
  });

  it('waits for an error message that comes after the end of the answers', async () => {
    const child = spawn('bash', ['-c', 'exec >&-; read -r; echo late >&2'], { stdio: 'pipe' });
    child.stdout.on('close', () => child.stdin.end());
    expect(await refusal(new Member(child).answer())).to.equal('a member has ended: late');
  });
});

describe('a stack of JGroups', () => {
  const addresses = ['10.0.0.1', '10.0.0.2'];

  it('is for total order, with the coordinator first', () => {
    const stack = stackOf({ bundling: true, addresses });
    expect(stack).to.include('<SEQUENCER/>').and.include('initial_hosts="10.0.0.1[7800],10.0.0.2[7800]"');
    expect(stack).to.include('enable_bundling="true"').and.not.include('ENCRYPT');
  });

  it('encrypts with a key, and lets no ping wait for others', () => {
    const stack = stackOf({ bundling: false, keyFile: 'a.jceks', addresses });
    expect(stack).to.match(/<ENCRYPT key_store_name="a\.jceks".*\n\s*<pbcast\.NAKACK/);
    expect(stack).to.include('enable_bundling="false"');
  });
});
