import { configurationRows } from './configuration-rows.js';
import { modelRows } from './model-rows.js';
import { proxyRows } from './proxy-rows.js';
import { lifeRows } from './life-rows.js';
import { monitoringRows } from './monitoring-rows.js';
import { sequenceRows } from './sequence-rows.js';
import { commandRows } from './command-rows.js';
import { recoveryRows } from './recovery-rows.js';
import { workRows } from './work-rows.js';
import { ConformanceTable } from '../ais/rows.js';

describe('AMF B.01.01', () => {
  const table = new ConformanceTable('amf');
  lifeRows(table);
  monitoringRows(table);
  workRows(table);
  recoveryRows(table);
  commandRows(table);
  modelRows(table);
  proxyRows(table);
  configurationRows(table);
  sequenceRows(table);
  table.complete();
});
