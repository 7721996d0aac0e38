// Calls the deployed service without a pause, and prints each result. Any error ends it.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'chorale';
import tally from './tally.js';

const service = (await connect({ timeoutMs: Infinity })).service(tally);
for (; ; await sleep(50)) console.log(await service.add());
