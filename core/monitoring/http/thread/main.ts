import { parentPort, workerData } from 'node:worker_threads';
import type { HttpConfig } from '../../../config/model.js';
import { DaemonPort } from './daemon-port.js';
import { HttpFront } from './http-front.js';

const port = parentPort!;
await new HttpFront(workerData as HttpConfig, new DaemonPort(port), (news) => port.postMessage(news)).listen();
