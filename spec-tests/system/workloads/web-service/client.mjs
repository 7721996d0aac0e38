// Opens a new connection every 10 ms, and prints the time and the text of each answer. It ends with its input.
import { connect } from 'node:net';

const [host] = process.argv.slice(2);

setInterval(() => {
  let answer = '';
  const socket = connect({ host, port: 80, timeout: 200 });
  socket.write('GET / HTTP/1.0\r\n\r\n');
  socket.on('data', (bytes) => (answer += bytes));
  socket.on('end', () => answer.startsWith('HTTP/1.1 200') && console.log(Date.now(), answer.split('\r\n\r\n')[1]));
  socket.on('timeout', () => socket.destroy());
  socket.on('error', () => undefined);
}, 10);
process.stdin.resume().on('end', () => process.stdout.write('', () => process.exit()));
