// The telnet interface of an APC power switch, as far as fence_apc uses it. Outlet N powers host N. It prints each
// command that switches an outlet, and ends with its input.
import { execFile } from 'node:child_process';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const [address, password, ...outlets] = process.argv.slice(2);
const DEBIAN = fileURLToPath(new URL('../../../support/lab/debian', import.meta.url));
const ACTIONS = { olOff: 'off', olOn: 'on' };
const debian = async (...words) => (await promisify(execFile)(DEBIAN, words)).stdout.trim();

async function answer(command, outlet) {
  if (command === 'olStatus')
    return (await Promise.all(outlets.map(async (one) => ` ${one}: n${one}: ${await debian('power', one)}`))).join(
      '\r\n',
    );
  if (!Object.hasOwn(ACTIONS, command) || !outlets.includes(outlet)) return 'E102: Parameter Error';
  await debian(ACTIONS[command], outlet);
  console.log(ACTIONS[command], outlet);
  return 'E000: Success';
}

async function serve(socket) {
  const lines = createInterface(socket)[Symbol.asyncIterator]();
  const ask = async (prompt) => {
    socket.write(prompt);
    for (;;) {
      const { value, done } = await lines.next();
      // Telnet's negotiation is not printable.
      const text = value?.replace(/[^ -~]/g, '');
      if (done || text !== '') return text;
    }
  };
  await ask('User Name : ');
  if ((await ask('Password  : ')) !== password) return;
  for (let output = 'Network Management Card AOS v6.0.0'; ;) {
    const line = await ask(`\r\n${output}\r\napc>`);
    if (line === undefined) return;
    output = await answer(...line.split(' '));
  }
}

createServer((socket) => {
  socket.on('error', () => undefined);
  serve(socket)
    .catch(() => undefined)
    .finally(() => socket.destroy());
}).listen(23, address);
process.stdin.resume().on('end', () => process.stdout.write('', () => process.exit()));
