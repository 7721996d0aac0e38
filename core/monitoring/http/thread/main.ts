import { parentPort, workerData } from 'node:worker_threads';
import type { HttpConfig } from '../../../config/model.js';
import { DaemonPort } from './daemon-port.js';
import { HttpServer } from './http-server.js';

const port = parentPort!;
await new HttpServer(workerData as HttpConfig, new DaemonPort(port), (line) => port.postMessage(line)).listen();
