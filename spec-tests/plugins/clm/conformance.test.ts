import { clmRows } from './rows.js';
import { ConformanceTable } from '../ais/rows.js';

describe('CLM B.01.01', () => {
  const table = new ConformanceTable('clm');
  clmRows(table);
  table.complete();
});
