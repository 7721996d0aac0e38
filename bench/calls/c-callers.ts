import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { inCheckout } from '../checkout.js';
import type { Load } from './row.js';

const run = promisify(execFile);

/** The calls of callers.c, each with its name on that program's command line. */
const WORKS = {
  'checkpoint write': 'write',
  'checkpoint read': 'read',
  'section, created and deleted': 'section',
  'queue message': 'message',
  event: 'event',
  'LCK lock and unlock': 'lock',
  'CLM node': 'node',
};

export type CCall = keyof typeof WORKS;
export const C_CALLS = Object.keys(WORKS) as CCall[];

/** Builds callers.c and this checkout's libraries in `directory`, unless they are there. */
export async function callersIn(directory: string): Promise<string> {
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

export function callersArguments(call: CCall, { bytes, callers, warmUpSeconds, seconds }: Load): string[] {
  return [WORKS[call], bytes, callers, warmUpSeconds, seconds].map(String);
}
