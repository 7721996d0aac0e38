import { ConformanceTable } from '../ais/rows.js';
import { changeRows } from './change-rows.js';
import { lifeRows } from './life-rows.js';
import { startRows } from './start-rows.js';

describe('TMR A.01.01', () => {
  const table = new ConformanceTable('tmr');
  lifeRows(table);
  startRows(table);
  changeRows(table);
  table.complete();
});
