import { expect } from 'chai';
import {
  MAIN_RING,
  nameOf,
  peersOf,
  planOf,
  runsOf,
  SECTIONS,
  secondsOf,
  sizeText,
  stepsOf,
  DEFAULTS,
  type Section,
} from '../../../bench/compare/plan.js';
import { durationText, Progress } from '../../../bench/compare/progress.js';
import { jobOf, jobsOf } from './fixture.js';

describe('the plan of a comparison', () => {
  it('has as many other runs as are asked for, and by default no more than main runs', () => {
    expect(runsOf(DEFAULTS, undefined, 5)).to.deep.equal({ mainRuns: 5, otherRuns: 5 });
    expect(runsOf(DEFAULTS, 1)).to.deep.equal({ mainRuns: 1, otherRuns: 1 });
    expect(runsOf(DEFAULTS, 5)).to.deep.equal({ mainRuns: 5, otherRuns: 2 });
  });

  it('runs another build next to the peer that does the same work, and alternates their order', () => {
    const peers = (section: Section, run: number): string[] =>
      stepsOf(jobsOf(section), true)
        .filter((step) => step.run === run)
        .map(({ system }) => system);
    expect(peers('flood', 1)).to.deep.equal(['other build', 'chorale', 'corosync']);
    expect(peers('flood', 2)).to.deep.equal(['corosync', 'chorale', 'other build']);
    expect(peers('members', 1).slice(0, 3)).to.deep.equal(['other build', 'chorale/cpg', 'jgroups']);
    expect(peers('services', 1)).to.not.include('other build');
  });

  it('has every work that the specification compares', () => {
    const names = jobsOf(...SECTIONS).map(({ ring, work }) => `${ring.name}: ${nameOf(work)}`);
    const floods = ['64 B', '1000 B', '8 KiB', '64 KiB', '500 KB'].map((size) => `flood ${size}`);
    for (const ring of [
      '3 nodes, udpu',
      '2 nodes, udpu',
      '8 nodes, udpu',
      '3 nodes, udp',
      '3 nodes, knet',
      '3 nodes, knet, encrypted',
    ]) {
      const works = [...floods, 'ping 64 B', 'load 64 B', 'load 1000 B'];
      expect(names).to.include.members(works.map((work) => `${ring}: ${work}`));
    }
    expect(names).to.include.members([
      '3 nodes, udpu: ping 1000 B',
      '3 nodes, udpu: ping 8 KiB',
      '3 nodes, udpu: idle',
    ]);
    expect(names).to.include.members([
      '3 nodes, udpu: ping 64 B beside a flood of 1000 B',
      '32 nodes, udp: load 64 B',
      '3 nodes, knet: idle',
    ]);
    expect(new Set(names).size).to.equal(names.length);
  });

  it('has floods from one member and from all, and pings, of every kind of program in clear text and encrypted', () => {
    const sizes = ['64 B', '1000 B', '8 KiB', '64 KiB'];
    const floods = ['one', 'all'].flatMap((senders) => sizes.map((size) => `flood ${size} from ${senders}`));
    const works = [...floods, 'ping 64 B', 'ping 1000 B', 'ping 8 KiB'];
    const steps = stepsOf(jobsOf('members'));
    const done = (peer: string, ring: string): string[] =>
      steps
        .filter((step) => step.system === peer && step.ring.name === ring && step.run === 1)
        .flatMap(({ jobs }) => jobs.map(({ work }) => nameOf(work)));
    for (const ring of ['3 members, udpu', '3 members, knet', '3 members, knet, encrypted']) {
      for (const peer of ['chorale/cpg', 'chorale', 'corosync']) expect(done(peer, ring)).to.have.members(works);
    }
    // JGroups has a network protocol of its own: there is one clear text.
    expect(done('jgroups', '3 members, udpu')).to.have.members(works);
    expect(done('jgroups', '3 members, knet')).to.be.empty;
    expect(done('jgroups', '3 members, knet, encrypted')).to.have.members(works);
  });

  it('takes about an hour and a half as it is', () => {
    const all = stepsOf(planOf({ ...DEFAULTS, sections: new Set(SECTIONS) }));
    const minutes = all.reduce((sum, step) => sum + secondsOf(step), 0) / 60;
    expect(minutes).to.be.within(76, 90);
  });

  it('measures an idle node for ten seconds or more', () => {
    const { work } = jobOf('idle', 'idle');
    expect('seconds' in work && work.seconds).to.be.at.least(10);
  });

  it('selects a row by a part of its name', () => {
    const steps = stepsOf(planOf({ ...DEFAULTS, mainRuns: 2, sections: new Set(SECTIONS), row: '10 ms away' }));
    expect(steps.map(({ system }) => system)).to.deep.equal(['chorale', 'etcd', 'etcd', 'chorale']);
  });

  it('compares the rates between an idle ring and a flood with another build', () => {
    const steps = stepsOf(jobsOf('rates'), true).filter(({ run }) => run === 1);
    expect(steps.map(({ system }) => system)).to.deep.equal(['other build', 'chorale']);
    const names = steps[0]!.jobs.map(({ work }) => nameOf(work));
    expect(names).to.include.members(['CPG message from all, 8 in flight', 'map write from one, 1000/s']);
  });

  it('has only what was asked for', () => {
    expect(new Set(jobsOf('ping').map(({ work }) => work.kind))).to.deep.equal(
      new Set(['ping', 'loaded ping', 'request and reply']),
    );
    expect(new Set(jobsOf('ping', 'knet').map(({ ring }) => ring.name)).size).to.equal(2);
  });

  it('does each job as often as it asks for by all peers, in turns, and a whole run before the next', () => {
    const jobs = jobsOf(...SECTIONS);
    const steps = stepsOf(jobs);
    for (const job of jobs) {
      for (const system of peersOf(job.ring)) {
        const runs = steps.filter((step) => step.system === system && step.jobs.includes(job)).map(({ run }) => run);
        expect(runs, nameOf(job.work)).to.deep.equal(Array.from({ length: job.runs }, (_, i) => i + 1));
      }
    }
    for (let i = 0; i < steps.length;) {
      const { ring, run, jobs: together } = steps[i]!;
      const turns = steps.slice(i, i + peersOf(ring).length);
      for (const turn of turns) expect([turn.jobs, turn.run]).to.deep.equal([together, run]);
      expect(turns.map(({ system }) => system)).to.have.members(peersOf(ring));
      i += turns.length;
    }
    const runs = steps.map(({ run }) => run);
    expect(runs).to.deep.equal([...runs].sort((a, b) => a - b));
    const first = steps.filter(({ ring, jobs: [job] }) => ring === MAIN_RING && job!.work.kind === 'idle');
    expect(first.map(({ system }) => system).slice(0, 4)).to.deep.equal(['chorale', 'corosync', 'corosync', 'chorale']);
  });

  it('gives each load a ring of its own, for it ends Corosync', () => {
    for (const { jobs } of stepsOf(jobsOf(...SECTIONS))) {
      if (jobs.some(({ work }) => work.kind === 'load')) expect(jobs).to.have.length(1);
    }
  });

  it('looks at an idle node before anything else is asked of it', () => {
    const idle = stepsOf(jobsOf(...SECTIONS)).filter(({ jobs }) => jobs.some(({ work }) => work.kind === 'idle'));
    expect(idle).to.be.not.empty;
    for (const { jobs } of idle) expect(jobs[0]!.work.kind).to.equal('idle');
  });

  it('has the weight of a daemon and the calls of services in clear text and encrypted, and first pings first', () => {
    const steps = stepsOf(jobsOf(...SECTIONS));
    const transportsOf = (kind: string): string[] =>
      steps.filter(({ jobs }) => jobs[0]!.work.kind === kind).map(({ ring }) => ring.transport);
    for (const kind of ['idle', 'first pings', 'call']) {
      expect(transportsOf(kind), kind).to.include.members(['udpu', 'sealed knet']);
    }
  });

  it('writes sizes as people say them', () => {
    const texts = [64, 1000, 8192, 65_536, 500_000].map(sizeText);
    expect(texts).to.deep.equal(['64 B', '1000 B', '8 KiB', '64 KiB', '500 KB']);
  });
});

describe('the time left', () => {
  it('is what is expected at first, and follows the pace of what was done', () => {
    const steps = stepsOf(jobsOf('flood', 'engine'));
    const progress = new Progress(steps);
    const all = steps.reduce((sum, step) => sum + secondsOf(step), 0);
    expect(progress.left(0)).to.be.closeTo(all, 1e-6);
    progress.done(steps[0]!, 2 * secondsOf(steps[0]!));
    expect(progress.left(1)).to.be.closeTo(2 * (all - secondsOf(steps[0]!)), 1e-6);
    expect(progress.left(steps.length)).to.equal(0);
  });

  it('is told in seconds, then in minutes', () => {
    expect([durationText(45), durationText(720)]).to.deep.equal(['45 s', '12 min']);
  });
});
