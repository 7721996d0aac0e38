import { deliveryRows } from './delivery-rows.js';
import { eventRows } from './event-rows.js';
import { openRows } from './open-rows.js';
import { subscribeRows } from './subscribe-rows.js';
import { ConformanceTable } from '../ais/rows.js';

describe('EVT B.01.01', () => {
  const table = new ConformanceTable('evt');
  openRows(table);
  eventRows(table);
  subscribeRows(table);
  deliveryRows(table);
  table.complete();
});
