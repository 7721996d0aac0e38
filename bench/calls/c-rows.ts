import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { C_CALLS, callersArguments, callersIn } from './c-callers.js';
import { SA_FORUM_LIMITS } from './sa-forum-rows.js';
import type { Row, Timing } from './row.js';

const run = promisify(execFile);

export const C_ROWS = C_CALLS.map((call): Row => ({
  via: 'C',
  call,
  ...SA_FORUM_LIMITS[call],
  async time(ring, load) {
    const env = { ...process.env, CHORALE_SOCKET: ring.path(2) };
    const { stdout } = await run(await callersIn(ring.directory), callersArguments(call, load), { env });
    return JSON.parse(stdout) as Timing;
  },
}));
