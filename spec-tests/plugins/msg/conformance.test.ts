import { closeRows } from './close-rows.js';
import { getRows } from './get-rows.js';
import { groupRows } from './group-rows.js';
import { queueRows } from './queue-rows.js';
import { rpcRows } from './rpc-rows.js';
import { sendRows } from './send-rows.js';
import { ConformanceTable } from '../ais/rows.js';

describe('MSG B.01.01', () => {
  const table = new ConformanceTable('msg');
  queueRows(table);
  closeRows(table);
  groupRows(table);
  sendRows(table);
  getRows(table);
  rpcRows(table);
  table.complete();
});
