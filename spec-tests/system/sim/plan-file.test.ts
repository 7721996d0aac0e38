import { expect } from 'chai';
import { generatePlan } from '../../support/sim/generate.js';
import { PlanFileError, readPlan, writePlan } from '../../support/sim/plan-file.js';
import type { Plan } from '../../support/sim/plan.js';

describe('sim: plan files', () => {
  it('a plan is read as it was written, also one with faults that do not end', () => {
    let endless = 0;
    for (let seed = 1; seed <= 200; seed++) {
      const plan = generatePlan(seed);
      endless += plan.episodes.filter(({ until }) => until === Infinity).length;
      expect(readPlan(writePlan(plan)), `seed ${seed}`).to.deep.equal(plan);
    }
    expect(endless).to.be.above(0);
  });

  const plan = generatePlan(1);
  const loss = { at: 0, until: null, fault: { kind: 'loss', probability: 1 } };
  const steady = plan.traffic.find(({ kind }) => kind === 'steady')!;
  const wrong: [string, string | object, RegExp][] = [
    ['no JSON', '{', /not valid JSON/],
    ['no object', '7', /the plan: expected an object/],
    ['a missing field', { ...plan, netmtu: undefined }, /netmtu is missing/],
    ['a number that is none', { ...plan, seed: 'x' }, /seed has to be a whole number from 0 to \d+, not "x"/],
    ['no nodes', { ...plan, nodes: [] }, /at least one node/],
    ['nodes that are no list', { ...plan, nodes: {} }, /nodes has to be a list/],
    [
      'a network of an unknown kind',
      { ...plan, network: { ...plan.network, style: 'x' } },
      /network: style has to be one of/,
    ],
    ['parameters without one', { ...plan, parameters: {} }, /parameters: \w+ is missing/],
    ['an unknown fault', withFault({ kind: 'x' }), /episodes 0, fault: kind has to be one of/],
    [
      'a node that is not there',
      withFault({ kind: 'leave', node: 4 }),
      /node has to be a node's position, 0 to 3, not 4/,
    ],
    [
      'nodes that are not there',
      withFault({ kind: 'linkDown', nodes: [9] }),
      /each of nodes has to be a node's position/,
    ],
    ['a link that is none', withFault({ kind: 'cut', links: [[0, -1]] }), /links 0: 1 has to be a node's position/],
    ['a crash that is not clear', withFault({ kind: 'crash', node: 0 }), /loseStore is missing/],
    ['a wrong list of nodes', withFault({ kind: 'loss', probability: 1, from: 3 }), /from has to be a list/],
    ['traffic of an unknown kind', { ...plan, traffic: [{ ...plan.traffic[0], kind: 'x' }] }, /traffic 0: kind/],
    ['a boolean that is none', { ...plan, byzantine: 0 }, /byzantine has to be true or false, not 0/],
    [
      'a name that means nothing',
      withFault({ kind: 'loss', probability: 1, form: [0] }),
      /fault: form is not a known field/,
    ],
    [
      'a share above one',
      withFault({ kind: 'loss', probability: 30 }),
      /probability has to be a number from 0 to 1, not 30/,
    ],
    [
      'frames of no type',
      withFault({ kind: 'loss', probability: 1, types: ['JOIN'] }),
      /each of types has to be a type of frames, 0 to 8, not "JOIN"/,
    ],
    [
      'a fault that ends before it begins',
      { ...plan, episodes: [{ ...loss, at: 9, until: 8 }] },
      /until has to be a number of at least 9, not 8/,
    ],
    [
      'a fault after the end of faults',
      { ...plan, episodes: [{ ...loss, at: 1e6 }] },
      /at has to be a number from 0 to 38000, not 1000000/,
    ],
    [
      'two nodes of one id',
      { ...plan, nodes: [plan.nodes[0], plan.nodes[0]] },
      /nodes 1: nodeId \d+ is that of nodes 0 too/,
    ],
    [
      'a node id that is none',
      { ...plan, nodes: [{ ...plan.nodes[0], nodeId: 1.5 }] },
      /nodeId has to be a whole number/,
    ],
    [
      'messages all the time',
      { ...plan, traffic: [{ ...steady, everyMs: 0 }] },
      /everyMs has to be a number of at least 0.1/,
    ],
    [
      'sizes that cannot be',
      { ...plan, traffic: [{ ...steady, mostBytes: 1e9 }] },
      /mostBytes has to be a whole number/,
    ],
    ['a ring without a window', { ...plan, parameters: { ...plan.parameters, windowSize: 0 } }, /windowSize has to be/],
    ['an end before the rings are due', { ...plan, endAt: plan.quietAt }, /endAt has to be a number of at least/],
    ['a node in no group', { ...plan, apart: [[0], [1]] }, /apart: every node has to be in one group/],
  ];
  for (const [what, content, message] of wrong) {
    it(`refuses ${what}`, () => {
      const text = typeof content === 'string' ? content : JSON.stringify(content);
      expect(() => readPlan(text)).to.throw(PlanFileError, message);
    });
  }

  function withFault(fault: object): Omit<Plan, 'episodes'> & { episodes: unknown[] } {
    return { ...plan, episodes: [{ at: 0, until: null, fault }] };
  }
});
