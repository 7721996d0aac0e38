// Adds 1 to a record for each line of the input, which has the key, and prints the key and the new value.
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { RecordsClient } from './records.proto.js';

const records = await RecordsClient.connect({ timeoutMs: Infinity });
const client = randomUUID();
let serial = 0;
for await (const key of createInterface({ input: process.stdin }))
  console.log(key, (await records.add({ key, amount: 1, client, serial: ++serial })).value);
records.close();
