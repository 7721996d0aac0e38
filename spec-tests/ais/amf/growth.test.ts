// @slow
import { expect } from 'chai';
import { finishSteps } from '../../../core/base/turns.js';
import { readConfiguration } from '../../../plugins/amf/configuration/index.js';
import { planOf } from '../../../plugins/amf/reconfiguration.js';
import { AmfState } from '../../../plugins/amf/replicated-state.js';
import { expectProportional } from '../../support/growth.js';
import { LARGE_FILES } from './large-files.js';
import { ALL_RULES } from '../../../plugins/amf/rules.js';

describe('AMF: large configurations', function () {
  this.timeout(120_000);

  for (const [what, fileOf] of Object.entries(LARGE_FILES)) {
    it(`are checked and replaced in linear time: ${what}`, () => {
      expectProportional(1200, (size) => {
        const [first, second] = [fileOf(size, '/bin/a'), fileOf(size, '/bin/b')];
        const effects = { rules: ALL_RULES, nextId: () => 1, timer: () => undefined, log: () => undefined };
        return () => {
          const state = new AmfState();
          state.configure(readConfiguration(first, 'first'), effects);
          state.model!.expired('start');
          state.model!.settle();
          state.next = readConfiguration(second, 'second');
          finishSteps(planOf(state.model!, state.next));
          finishSteps(state.reconfigure(effects));
        };
      });
    });
  }

  const read = (a: object) => () => readConfiguration(JSON.stringify({ applications: { a } }), 'amf.json');
  const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `n${at}`);

  it('are refused before they are expanded beyond the limits', () => {
    const components = Object.fromEntries(names(20_000).map((name) => [name, {}]));
    expect(read({ nodes: names(20_000), components })).to.throw('there are 400000000 components on all nodes');
    const large = { w: { command: 'w', environment: { A: 'a'.repeat(500_000) } } };
    expect(read({ nodes: names(5000), components: large })).to.throw('and the limit is 16000000');
  });

  it('have their errors named: a long cycle, deep nesting, a number for a list', () => {
    const work = Object.fromEntries(
      names(15_000).map((name, at) => [name, { type: 'w', dependencies: [`n${(at + 1) % 15_000}`] }]),
    );
    const components = { w: { command: 'w' } };
    expect(read({ nodes: 'x', components, instances: { i: { work } } })).to.throw('a/i/n0: it depends on itself');
    expect(() => readConfiguration('{"a":'.repeat(100_000), 'amf.json')).to.throw(
      'amf.json:1: it is nested too deeply',
    );
    expect(read({ nodes: 1, components: { w: { command: 'w', types: 2 } } })().nodes[0]!.name).to.equal('1');
  });
});
