// @parts 6
import { RUN_SEED } from '../../support/effort.js';
import { testCells } from './simulated/cell-tests.js';
import { cellsOf } from './simulated/run.js';
import { DRAINS_WITH_A_FAULT, SCENARIOS } from './simulated/scenarios.js';

describe('every procedure under every quorum rule', () => {
  testCells([...SCENARIOS, DRAINS_WITH_A_FAULT].flatMap((scenario) => cellsOf(scenario, RUN_SEED)));
});
