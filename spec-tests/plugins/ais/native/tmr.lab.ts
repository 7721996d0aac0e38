import { lifeRows } from '../../tmr/life-rows.js';
import { startRows } from '../../tmr/start-rows.js';
import { changeRows } from '../../tmr/change-rows.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { inC } from './libraries.js';
import { pointerRows } from './pointer-rows.js';

describe('TMR A.01.01 in C', () => {
  inC(() => {
    const table = new ConformanceTable('tmr', NOT_APPLICABLE_IN_C);
    lifeRows(table);
    startRows(table);
    changeRows(table);
    pointerRows(table, 'tmr');
    table.complete();
  });
});
