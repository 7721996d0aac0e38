import { expect } from 'chai';
import { finishSteps } from '../../../core/base/turns.js';
import { readConfiguration } from '../../../plugins/amf/configuration/index.js';
import { AmfState } from '../../../plugins/amf/replicated-state.js';
import { recordsOf } from '../../../plugins/amf/state-records.js';

describe('AMF: the records of its state', () => {
  const listener = { nextId: () => 1, timer: () => undefined, log: () => undefined };
  const file = { applications: { app: { nodes: ['1', '2'], components: { a: { command: '/a' } } } } };

  for (const [form, write] of Object.entries({
    'short records': (state: AmfState) => recordsOf(state),
    'the single record of 0.7.0': (state: AmfState) => [Buffer.from(JSON.stringify(state))],
  })) {
    it(`load from ${form}`, () => {
      const [state, stage] = [new AmfState(), new AmfState()];
      state.configure(readConfiguration(JSON.stringify(file), 'amf.json'), listener);
      state.model!.start();
      const whole = [...write(state)].map((record) => stage.records.add(record)).at(-1)!;
      finishSteps(stage.load(whole, listener));
      expect(JSON.parse(JSON.stringify(stage))).to.deep.equal(JSON.parse(JSON.stringify(state)));
    });
  }
});
