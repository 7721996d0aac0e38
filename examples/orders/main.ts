import { PaymentApi } from './payment-api.js';

const api = new PaymentApi('test-key');
api.beforeAnswer = ({ order, cents, receipt }) => console.log(`${receipt}: ${cents} cents for order ${order}`);
console.log(`The payment API is at ${await api.listen(Number(process.argv[2] ?? 0))}`);
