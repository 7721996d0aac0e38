import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { MAX_VALUE_BYTES, MIB, callersOf, timeCallers, type Row } from './row.js';

const CHORALE = fileURLToPath(new URL('../../core/cli/chorale.js', import.meta.url));

function chorale(socket: string, words: readonly string[], input?: string): Promise<unknown> {
  const all = [CHORALE, '--socket', socket, '--timeout', '60', ...words];
  const running = promisify(execFile)(process.execPath, all, { maxBuffer: 2 * MIB });
  running.child.stdin!.end(input);
  return running;
}

/** `input` is the standard input, for a value. */
function row(call: string, words: (name: string) => string[], input?: (value: string) => string): Row {
  return {
    via: 'command',
    call,
    ...(input && { maxBytes: MAX_VALUE_BYTES }),
    async time(ring, load) {
      const text = input?.('x'.repeat(load.bytes));
      return timeCallers(await callersOf(load, (name) => () => chorale(ring.path(2), words(name), text)), load);
    },
  };
}

export const COMMAND_ROWS: readonly Row[] = [
  row('status', () => ['status']),
  row('lock', (name) => ['lock', name, '--', 'true']),
  row('map set', (name) => ['map', 'set', name, '-'], String),
  row('cpg send', (name) => ['cpg', 'send', name], String),
  row('service call', (name) => ['service', 'call', 'store', 'put', `"${name}"`, '-'], JSON.stringify),
];
