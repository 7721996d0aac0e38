import { clmRows } from '../../clm/rows.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { inC } from './libraries.js';
import { pointerRows } from './pointer-rows.js';

describe('CLM B.01.01 in C', () => {
  inC(() => {
    const table = new ConformanceTable('clm', NOT_APPLICABLE_IN_C);
    clmRows(table);
    pointerRows(table, 'clm');
    table.complete();
  });
});
