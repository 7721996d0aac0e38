import { batchRows } from './batch-rows.js';
import { dataRows } from './data-rows.js';
import { survivalRows } from './ha-rows.js';
import { lifeRows } from './life-rows.js';
import { openRows } from './open-rows.js';
import { sectionRows } from './section-rows.js';
import { ConformanceTable } from '../ais/rows.js';

describe('CKPT B.01.01', () => {
  const table = new ConformanceTable('ckpt');
  openRows(table);
  lifeRows(table);
  sectionRows(table);
  dataRows(table);
  batchRows();
  survivalRows(table);
  table.complete();
});
