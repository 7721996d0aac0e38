import { randomInt } from 'node:crypto';
import { parentPort, workerData } from 'node:worker_threads';
import type { Clock } from '../../base/clock.js';
import { LeaseRelay } from '../../totem/net/lease-relay.js';
import { loadNative } from '../../platform/native.js';
import { nodeClock } from '../../platform/node-clock.js';
import { LeaseAgent } from '../../totem/failure/lease-agent.js';
import { LeaseTable } from '../../totem/failure/lease-table.js';
import { LeaseSockets, type LeaseNetwork } from './lease-sockets.js';
import { SharedTable } from './shared-table.js';

/*
 * The lease thread. Each message from the daemon is the present LeaseNetwork, or null to end. Each message to it is a warning to log,
 * or the id of a node that does not answer.
 */

loadNative().guardEventLoop();
const { nodeId, fd } = workerData as { readonly nodeId: number; readonly fd: number };
const shared = new SharedTable(fd);
const clock: Clock = { now: () => shared.now(), timer: (onExpiry) => nodeClock.timer(onExpiry) };
const sockets: LeaseSockets = new LeaseSockets(
  (message) => agent.receive(message),
  (text) => parentPort!.postMessage(text),
  new LeaseRelay(nodeId, (silent) => parentPort!.postMessage(silent)),
);
const agent = new LeaseAgent(new LeaseTable(shared), nodeId, randomInt(2 ** 47), clock, (request) =>
  sockets.sendOnAllLinks(request),
);

parentPort!.on('message', (network: LeaseNetwork | null) => {
  if (network === null) process.exit();
  sockets.configure(network);
  agent.poll();
});
