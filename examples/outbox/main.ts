import { connect } from 'chorale';
import { relay, work } from './shipping.js';

const cluster = await connect({ timeoutMs: Infinity });
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void cluster.close());
await Promise.all([relay(cluster), work(cluster)]);
