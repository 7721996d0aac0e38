import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { expect } from 'chai';
import type { Cluster } from 'chorale';
import { Container, program } from './container.js';

/**
 * A holder reaches `socket` through a proxy, which then closes its connection to the daemon and tells the holder nothing. The holder
 * must have stopped before `rival` gets the lock.
 */
export async function expectOneHolderAfterCut(socket: string, directory: string, rival: Cluster): Promise<void> {
  const toDaemon: Socket[] = [];
  const proxy = createServer((holder) => {
    const daemon = connect(socket);
    toDaemon.push(daemon);
    for (const end of [holder, daemon]) end.on('error', () => undefined);
    holder.pipe(daemon).pipe(holder, { end: false });
    daemon.once('close', () => holder.unpipe().resume());
  });
  const stream = `${directory}/proxy.stream`;
  await once(proxy.listen(stream), 'listening');
  const code = `const { signal } = await (await connect({ stream: '${stream}' })).lock('cut');
    signal.onabort = () => console.log('stopped at', Date.now());
    console.log('holds');`;
  const holder = new Container(program(code), {});
  try {
    await holder.out.find(/holds/);
    const next = rival.withLock('cut', () => Date.now());
    for (const daemon of toDaemon) daemon.destroy();
    const stoppedAt = Number((await holder.out.find(/stopped at/)).split(' ')[2]);
    expect(await next).to.be.at.least(stoppedAt);
  } finally {
    await holder.kill();
    proxy.close();
  }
}
