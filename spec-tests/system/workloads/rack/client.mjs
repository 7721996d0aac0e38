// For each argument NAME:ADDRESS:PORT, keeps sending requests, and prints "NAME served" or "NAME failed" for each. It ends with its
// input.
import { connect } from 'node:net';

const INTERVAL_MS = 400;
const TIMEOUT_MS = 2000;
/** PostgreSQL's SSLRequest, which needs no login. The other servers answer anything. */
const REQUEST = Buffer.from('0000000804d2162f', 'hex');

function ask(name, host, port) {
  const socket = connect({ host, port, timeout: TIMEOUT_MS });
  socket.write(REQUEST);
  for (const event of ['data', 'timeout', 'error']) socket.on(event, () => socket.destroy());
  socket.on('close', () => {
    console.log(name, socket.bytesRead > 0 ? 'served' : 'failed');
    setTimeout(ask, INTERVAL_MS, name, host, port);
  });
}

for (const word of process.argv.slice(2)) ask(...word.split(':'));
process.stdin.resume().on('end', () => process.stdout.write('', () => process.exit()));
