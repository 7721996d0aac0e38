// Inserts a numbered row every 100 ms at each of these addresses that answers, and prints the number and the address of
// each row that PostgreSQL has committed. It ends with its input.
import { connect } from 'node:net';

const INTERVAL_MS = 100;
const TIMEOUT_MS = 2000;
const PROTOCOL_3 = '\0\x03\0\0';
let next = 1;

function message(type, body) {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(4 + body.length);
  return Buffer.concat([Buffer.from(type), length, Buffer.from(body)]);
}

function write(host) {
  const socket = connect({ host, port: 5432, timeout: TIMEOUT_MS });
  let [received, row] = ['', 0];
  socket.write(message('', `${PROTOCOL_3}user\0postgres\0\0`));
  socket.on('data', (bytes) => {
    received += bytes.toString('latin1');
    // ReadyForQuery, outside a transaction.
    if (!received.endsWith('Z\0\0\0\x05I')) return;
    if (received.includes('INSERT 0 1\0')) console.log(row, host);
    received = '';
    row = next++;
    setTimeout(() => socket.write(message('Q', `insert into orders values (${row})\0`)), INTERVAL_MS);
  });
  socket.on('timeout', () => socket.destroy());
  socket.on('error', () => undefined);
  socket.on('close', () => setTimeout(write, INTERVAL_MS, host));
}

for (const host of process.argv.slice(2)) write(host);
process.stdin.resume().on('end', () => process.stdout.write('', () => process.exit()));
