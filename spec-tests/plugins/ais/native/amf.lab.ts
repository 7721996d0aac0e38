import { lifeRows } from '../../amf/life-rows.js';
import { monitoringRows } from '../../amf/monitoring-rows.js';
import { workRows } from '../../amf/work-rows.js';
import { recoveryRows } from '../../amf/recovery-rows.js';
import { commandRows } from '../../amf/command-rows.js';
import { modelRows } from '../../amf/model-rows.js';
import { proxyRows } from '../../amf/proxy-rows.js';
import { configurationRows } from '../../amf/configuration-rows.js';
import { sequenceRows } from '../../amf/sequence-rows.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { inC } from './libraries.js';
import { pointerRows } from './pointer-rows.js';

describe('AMF B.01.01 in C', () => {
  inC(() => {
    const table = new ConformanceTable('amf', NOT_APPLICABLE_IN_C);
    lifeRows(table);
    monitoringRows(table);
    workRows(table);
    recoveryRows(table);
    commandRows(table);
    modelRows(table);
    proxyRows(table);
    configurationRows(table);
    sequenceRows(table);
    pointerRows(table, 'amf');
    table.complete();
  });
});
