import { commonRows } from './common-rows.js';
import { SERVICES } from './common-services.js';
import { ConformanceTable } from './rows.js';
import { selectionTests } from './selection-tests.js';

describe('AIS, all services', () => {
  const table = new ConformanceTable('common');
  commonRows(table, SERVICES);
  table.complete();
  selectionTests();
});
