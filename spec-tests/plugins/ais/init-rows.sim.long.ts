// All conformance rows, in both languages, on at least three nodes with the settings of `chorale init`.
import { onInitCluster } from './cluster.js';
import type { InitSettings } from './init-cluster.js';

/** The rows whose condition cannot arise on exactly that cluster. */
const CHANGES: readonly [title: RegExp, changes: Partial<InitSettings>][] = [
  // They list the members of a smaller cluster.
  [/^CLM-(TRACK-0[16]|CHG-06|CHG-14)/, { minNodes: 1 }],
  // Two nodes fail.
  [/^(CKPT-HA-05|LCK-HA-01)/, { minNodes: 5 }],
  [/^(EVT-PUB-03|LCK-HA-07).*both sides/, { requireQuorum: 'no' }],
];

onInitCluster((title) => CHANGES.find(([pattern]) => pattern.test(title))?.[1] ?? {});

await import('./common.test.js');
await import('./native/common.lab.js');
for (const service of ['amf', 'ckpt', 'clm', 'evt', 'lck', 'msg', 'tmr']) {
  await import(`../${service}/conformance.test.js`);
  await import(`./native/${service}.lab.js`);
}
