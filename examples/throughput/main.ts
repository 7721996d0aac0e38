import { connect } from 'chorale/sdk';
import { measure } from './index.js';

const [warmUp = 3, seconds = 3] = process.argv.slice(2).map(Number);
const connection = await connect('throughput');
try {
  console.log(`${await measure(connection, 1000 * warmUp, 1000 * seconds)} messages/s`);
} finally {
  connection.close();
}
