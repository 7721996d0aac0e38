import { clusterRows } from './cluster-rows.js';
import { lockRows } from './lock-rows.js';
import { openRows } from './open-rows.js';
import { ConformanceTable } from '../ais/rows.js';

describe('LCK B.01.01', () => {
  const table = new ConformanceTable('lck');
  openRows(table);
  lockRows(table);
  clusterRows(table);
  table.complete();
});
