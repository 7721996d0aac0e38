// @cpus 1
import { expect } from 'chai';
import { finishSteps } from '../../../core/base/turns.js';
import { readConfiguration } from '../../../plugins/amf/configuration/index.js';
import parseTask, { parseText, unpack } from '../../../plugins/amf/configuration/parse-task.js';
import { planOf } from '../../../plugins/amf/reconfiguration.js';
import { AmfState } from '../../../plugins/amf/replicated-state.js';
import { expectProportional } from '../../support/growth.js';
import { LARGE_FILES } from './large-files.js';

describe('AMF: large configurations', function () {
  this.timeout(120_000);

  for (const [what, fileOf] of Object.entries(LARGE_FILES)) {
    it(`are checked and replaced in linear time: ${what}`, () => {
      expectProportional(1200, (size) => {
        const [first, second] = [fileOf(size, '/bin/a'), fileOf(size, '/bin/b')];
        const listener = { nextId: () => 1, timer: () => undefined, log: () => undefined };
        return () => {
          const state = new AmfState();
          state.configure(readConfiguration(first, 'first'), listener);
          state.model!.expired('start');
          state.model!.settle();
          state.next = readConfiguration(second, 'second');
          finishSteps(planOf(state.model!, state.next));
          finishSteps(state.reconfigure(listener));
        };
      });
    });
  }

  it('reach the event loop unchanged from the thread that parses them', () => {
    for (const fileOf of Object.values(LARGE_FILES)) {
      const source = { file: 'amf', text: fileOf(3, '/bin/a') };
      const received = unpack(structuredClone(parseTask.run(source)));
      expect(received).to.have.property('configuration');
      expect(received).to.deep.equal(parseText(source));
      expect(JSON.stringify(received), 'the order of keys').to.equal(JSON.stringify(parseText(source)));
    }
  });

  it('are built in many steps, also within one application', () => {
    const listener = { nextId: () => 1, timer: () => undefined, log: () => undefined };
    for (const what of ['groups', 'a chain of instances', 'a chain of work, each depending on the next two']) {
      const configuration = readConfiguration(LARGE_FILES[what]!(1200, '/bin/a'), 'amf');
      expect([...new AmfState().prepare(configuration, listener)].length, what).to.be.above(10);
    }
  });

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
