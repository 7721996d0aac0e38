// @slow
import { queueRows } from '../msg/queue-rows.js';
import { closeRows } from '../msg/close-rows.js';
import { groupRows } from '../msg/group-rows.js';
import { sendRows } from '../msg/send-rows.js';
import { getRows } from '../msg/get-rows.js';
import { rpcRows } from '../msg/rpc-rows.js';
import { stopTests } from '../msg/stop-tests.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { inC } from './libraries.js';
import { pointerRows } from './pointer-rows.js';

describe('MSG B.01.01 in C', () => {
  inC(() => {
    const table = new ConformanceTable('msg', NOT_APPLICABLE_IN_C);
    queueRows(table);
    closeRows(table);
    groupRows(table);
    sendRows(table);
    getRows(table);
    rpcRows(table);
    pointerRows(table, 'msg');
    table.complete();
    stopTests();
  });
});
