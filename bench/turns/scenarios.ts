import { amf, amfWithFencing } from './amf.js';
import { ckpt } from './ckpt.js';
import { clusterSuite } from './cluster-suite.js';
import { locks, map, queues, topics } from './coordination.js';
import { CORE_SERVICES } from './core-services.js';
import { defined } from './defined.js';
import { evt } from './evt.js';
import { failingServices } from './failing-services.js';
import { fence } from './fence.js';
import { lck } from './lck.js';
import { managed } from './managed.js';
import { msg } from './msg.js';
import { recovery, upgrade } from './recovery.js';
import type { Scenario } from './row.js';

export const SCENARIOS: readonly Scenario[] = [
  map,
  locks,
  queues,
  topics,
  defined,
  recovery,
  upgrade,
  lck,
  evt,
  msg,
  ckpt,
  amf,
  amfWithFencing,
  ...CORE_SERVICES,
  managed,
  clusterSuite,
  failingServices,
  fence,
];
