import { parentPort, workerData } from 'node:worker_threads';
import { JoinListener } from './listener.js';
import type { ListenerOrder } from './messages.js';

const port = parentPort!;
const listener = new JoinListener(workerData as number, (report) => port.postMessage(report));
let orders = Promise.resolve();
port.on('message', (order: ListenerOrder) => {
  orders = orders.then(() => listener.order(order));
});
