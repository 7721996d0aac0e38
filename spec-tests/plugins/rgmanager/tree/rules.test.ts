import { expect } from 'chai';
import { Random } from '../../../../core/sdk/testing/random.js';
import type { Service } from '../../../../plugins/rgmanager/configuration/types.js';
import { seeds } from '../../../support/effort.js';
import { TreeBench } from './bench.js';
import { app, disk, valid } from './documents.js';
import { MODEL_RULES } from './model-rules.js';
import { RUNNER_RULES } from './runner-rules.js';
import { STOP_RULES } from './stop-rules.js';
import { UPDATE_RULES } from './update-rules.js';

describe("rgmanager's resource trees", () => {
  for (const [title, rule] of Object.entries({ ...MODEL_RULES, ...RUNNER_RULES, ...STOP_RULES, ...UPDATE_RULES }))
    it(title, rule);

  it('answer every operation once and stop everything, whatever agents and callers do', () => {
    for (const seed of seeds(160)) play(seed);
  });
});

function version(random: Random): readonly Service[] {
  const resource = (name: string, children = ''): string => {
    const attributes = `__independent_subtree="${random.below(3)}" __max_restarts="${random.below(2)}"`;
    return random.chance(0.2)
      ? ''
      : app(name, `${attributes} mode="${random.below(2)}" weight="${random.below(2)}"`, children);
  };
  const service = (name: string): string =>
    `<service name="${name}"><clusterfs ref="g"/>${resource(`${name}1`, resource(`${name}2`))}${resource(`${name}3`)}</service>`;
  return valid(`<resources>${disk('g', '', '', 'clusterfs')}</resources>${[...'stu'].map(service).join('')}`).services;
}

function play(seed: number): void {
  const random = new Random(seed, 'trees');
  const bench = new TreeBench();
  const { runner } = bench;
  const versions = [version(random), version(random)];
  const answers: number[] = [];
  const answer = (): (() => void) => {
    const at = answers.push(0) - 1;
    return () => answers[at]!++;
  };
  let isCalm = false;
  runner.configure({ statusPollMs: 5000, statusChildMax: 2 });
  bench.durationMs = () => random.between(0, 400);
  bench.behaviour = ({ resource, action }) => {
    const rivals = [...bench.active].filter((other) => other.resource.id === resource.id);
    const conflicts = rivals.filter(
      (other) => !resource.isShared || (other.action !== 'status' && action !== 'status'),
    );
    expect(conflicts, `seed ${seed}: two agents for ${resource.id}`).to.deep.equal([]);
    if (isCalm || random.chance(0.85)) return undefined;
    return action !== 'stop' && random.chance(0.3) ? 'hangs' : 1;
  };
  for (let turn = 0; turn < 60; turn++) {
    const service = random.pick(random.pick(versions));
    random.pick([
      () => runner.start(service, answer()),
      () => runner.stop(service, answer(), random.chance(0.5)),
      () => runner.probe(service, answer()),
      () => runner.adopt(service),
      () => runner.release(service.name),
      () => runner.freeze(service.name, random.chance(0.3)),
      () => runner.convalesce(service.name, answer()),
      () => runner.migrate(service.name, 'n2', answer()),
      () => runner.stopChanged(service, answer()),
      () => runner.startChanged(service.name, answer()),
    ])();
    bench.clock.advance(random.pick([0, 100, 1000, 12_000]));
  }
  isCalm = true;
  // The first stop has the tree that runs, and the others clean up after the callers' disorder.
  for (const services of [versions[0]!, ...versions]) {
    for (const service of services) runner.stop(service, answer(), true);
    bench.during(30);
  }
  expect(
    answers.filter((count) => count !== 1),
    `seed ${seed}`,
  ).to.deep.equal([]);
  expect([[...bench.running], bench.active.size, bench.during(100)], `seed ${seed}`).to.deep.equal([[], 0, '']);
}
