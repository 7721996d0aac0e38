import { clusterRows } from '../../lck/cluster-rows.js';
import { leaseTests } from '../../lck/lease-tests.js';
import { lockRows } from '../../lck/lock-rows.js';
import { openRows } from '../../lck/open-rows.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { inC } from './libraries.js';
import { pointerRows } from './pointer-rows.js';

describe('LCK B.01.01 in C', () => {
  inC(() => {
    const table = new ConformanceTable('lck', NOT_APPLICABLE_IN_C);
    openRows(table);
    lockRows(table);
    clusterRows(table);
    leaseTests([2]);
    pointerRows(table, 'lck');
    table.complete();
  });
});
