import { openRows } from '../../evt/open-rows.js';
import { eventRows } from '../../evt/event-rows.js';
import { subscribeRows } from '../../evt/subscribe-rows.js';
import { deliveryRows } from '../../evt/delivery-rows.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { inC } from './libraries.js';
import { pointerRows } from './pointer-rows.js';

describe('EVT B.01.01 in C', () => {
  inC(() => {
    const table = new ConformanceTable('evt', NOT_APPLICABLE_IN_C);
    openRows(table);
    eventRows(table);
    subscribeRows(table);
    deliveryRows(table);
    pointerRows(table, 'evt');
    table.complete();
  });
});
