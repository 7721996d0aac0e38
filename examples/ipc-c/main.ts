import { listenIpc } from 'chorale/ipc';

const [path = '/tmp/printer.sock'] = process.argv.slice(2);
const server = listenIpc(path, {
  async onRequest(request, peer) {
    if (request.length === 0) throw new Error('name a document');
    await peer.send(`printing ${request.toString()}`);
    return 'accepted';
  },
});
console.log(`listening at ${path}`);
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => server.close());
