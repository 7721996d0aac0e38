/** The AMF component of the fault runs: `component FILE` appends `HOST PID TIME` to the file for as long as it runs. */
import { openSync, writeSync } from 'node:fs';
import { hostname } from 'node:os';
import { now } from './writing.js';

const HEARTBEAT_MS = 20;
const file = openSync(process.argv[2]!, 'a');
const heartbeat = (): void => void writeSync(file, `${hostname().slice(1)} ${process.pid} ${now()}\n`);

heartbeat();
setInterval(heartbeat, HEARTBEAT_MS);
