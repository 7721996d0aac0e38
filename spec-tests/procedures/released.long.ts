// @simulation
// @minutes 1
import { expect } from 'chai';
import { commitOf } from '../released/releases.js';
import { CELL_TIMEOUT_MS } from './simulated/cell-tests.js';
import { KNOWN_FAULTS } from './simulated/known-faults.js';
import { ReleasedOperator } from './simulated/released-operator.js';
import { runCell } from './simulated/run.js';

describe('the simulated procedures, with the engines and the manual of 0.4.0', () => {
  for (const [fault, { cell, property }] of Object.entries(KNOWN_FAULTS)) {
    it(`find that ${fault}`, async () => {
      const { violations } = await runCell(
        { ...cell, scenario: { ...cell.scenario, beginsWith: commitOf('0.4.0') } },
        ReleasedOperator,
      );
      expect(violations.map((violation) => violation.property)).to.include(property);
    }).timeout(CELL_TIMEOUT_MS);
  }
});
