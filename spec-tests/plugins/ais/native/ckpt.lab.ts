import { batchRows } from '../../ckpt/batch-rows.js';
import { dataRows } from '../../ckpt/data-rows.js';
import { survivalRows } from '../../ckpt/ha-rows.js';
import { lifeRows } from '../../ckpt/life-rows.js';
import { openRows } from '../../ckpt/open-rows.js';
import { sectionRows } from '../../ckpt/section-rows.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { inC } from './libraries.js';
import { pointerRows } from './pointer-rows.js';

describe('CKPT B.01.01 in C', () => {
  inC(() => {
    const table = new ConformanceTable('ckpt', NOT_APPLICABLE_IN_C);
    openRows(table);
    lifeRows(table);
    sectionRows(table);
    dataRows(table);
    batchRows();
    survivalRows(table);
    pointerRows(table, 'ckpt');
    table.complete();
  });
});
