import { parentPort, workerData } from 'node:worker_threads';
import { collectBuffersEarly } from '../../../../platform/buffer-collection.js';
import { NodeStreams } from '../../../../platform/node-streams.js';
import { nodeClock } from '../../../../platform/node-clock.js';
import { sodiumCipher } from '../../../../platform/sodium-cipher.js';
import { SatelliteServer, type ServerOptions } from '../../server/server.js';
import type { ThreadOrder } from '../server-thread.js';

collectBuffersEarly();
const port = parentPort!;
const server = new SatelliteServer({
  ...(workerData as Pick<ServerOptions, 'nodeId' | 'listen' | 'rules'>),
  clock: nodeClock,
  cipher: sodiumCipher,
  streams: new NodeStreams(),
  report: (report) => port.postMessage(report),
  closed: () => port.close(),
});
port.on('message', (order: ThreadOrder) => {
  if (order.kind === 'rules') server.setRules(order.rules);
  else server.order(order);
});
server.open();
