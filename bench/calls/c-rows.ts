import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { inCheckout } from '../checkout.js';
import { SA_FORUM_LIMITS } from './sa-forum-rows.js';
import type { Row, Timing } from './row.js';

const run = promisify(execFile);

const WORKS = {
  'checkpoint write': 'write',
  'checkpoint read': 'read',
  'section, created and deleted': 'section',
  'queue message': 'message',
  event: 'event',
  'LCK lock and unlock': 'lock',
  'CLM node': 'node',
};

/** Builds the program and this checkout's libraries in `directory`, unless they are there. */
async function programIn(directory: string): Promise<string> {
  const program = join(directory, 'callers');
  if (existsSync(program)) return program;
  await run('make', ['-s', '-C', inCheckout('native/ais'), 'FAMILY=openais', `BUILD=${directory}`]);
  const folder = join(directory, 'openais');
  const libraries = ['Ckpt.so.3', 'Lck.so.3', 'Msg.so.4', 'Evt.so.3', 'Clm.so.3'].map(
    (name) => `${folder}/libSa${name}`,
  );
  const sources = [`-I${inCheckout('native/ais/include')}`, inCheckout('bench/calls/callers.c')];
  await run('cc', ['-O2', '-pthread', ...sources, '-o', program, `-Wl,-rpath,${folder}`, ...libraries]);
  return program;
}

export const C_ROWS = Object.entries(WORKS).map(([call, work]): Row => ({
  via: 'C',
  call,
  ...SA_FORUM_LIMITS[call],
  async time(ring, { bytes, callers, warmUpSeconds, seconds }) {
    const env = { ...process.env, CHORALE_SOCKET: ring.path(2) };
    const words = [work, bytes, callers, warmUpSeconds, seconds].map(String);
    return JSON.parse((await run(await programIn(ring.directory), words, { env })).stdout) as Timing;
  },
}));
