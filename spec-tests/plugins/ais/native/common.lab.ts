import { expect } from 'chai';
import { runStaleWriter } from '../stale-writer-run.js';
import { commonRows } from '../common-rows.js';
import { SERVICES } from '../common-services.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { selectionTests } from '../selection-tests.js';
import { inC } from './libraries.js';
import { commonPointerRows } from './pointer-rows.js';

describe('AIS, all services in C', () => {
  inC(() => {
    const table = new ConformanceTable('common', NOT_APPLICABLE_IN_C);
    commonRows(table, SERVICES);
    commonPointerRows(table);
    table.complete();
    selectionTests();
    for (const seed of [0, 5, 10, 15]) {
      it(`old handles write nothing (seed ${seed})`, async () => {
        expect((await runStaleWriter(seed)).violations).to.deep.equal([]);
      });
    }
  });
});
