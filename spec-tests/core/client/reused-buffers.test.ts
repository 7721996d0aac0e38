import { expect } from 'chai';
import evt, { ChannelOpenFlags, EvtLibrary } from 'chorale/evt';
import { B_01_01, CsError, SA_TIME_END } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { LibqbWire, type Offered } from '../../../core/client/libqb/wire.js';
import { ClientConnection } from '../../../core/client/protocol/client-connection.js';

/** Accepts messages only while it is open. */
class GatedWire extends LibqbWire {
  isOpen = false;
  readonly sent: string[] = [];
  protected readonly fault = undefined;

  protected trySend(message: Uint8Array): boolean {
    if (this.isOpen) this.sent.push(Buffer.from(message).toString());
    return this.isOpen;
  }

  protected takeEvent = (): boolean => false;
  protected awaitResponse = (): void => undefined;
  protected release = (): void => undefined;
}

describe('a Buffer that a program reuses under back-pressure', () => {
  it('does not change a message that the connection has accepted', async () => {
    const connection = new ClientConnection('test');
    const wire = new GatedWire(connection, { offer: { maxMessage: 100 } } as Offered);
    connection.attach(wire);
    const buffer = Buffer.from('first');
    connection.send(buffer);
    buffer.write('later');
    wire.isOpen = true;
    await connection.goesOut();
    expect(wire.sent).to.deep.equal(['first']);
  });

  it('does not change a published event', async () => {
    const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [evt], seed: 5 });
    cluster.start();
    await cluster.formed(1);
    const program = cluster.program(1);
    const connection = await cluster.settled(program.connect('evt'));
    const { clock, entropy } = program;
    const library = new EvtLibrary({ clock, entropy, connect: async () => connection });
    let deliver: (data: Uint8Array) => void;
    const delivered = new Promise<Uint8Array>((resolve) => (deliver = resolve));
    const handle = await library.initialize({ eventDeliver: (_id, event) => deliver(event.dataGet()) }, B_01_01, {
      dispatch: 'automatic',
    });
    const { CREATE, PUBLISHER, SUBSCRIBER } = ChannelOpenFlags;
    const channel = await cluster.settled(handle.channelOpen('c', CREATE | PUBLISHER | SUBSCRIBER, SA_TIME_END));
    await cluster.settled(channel.eventSubscribe([], 1));
    const send = connection.send.bind(connection);
    connection.send = () => {
      connection.send = send;
      throw new CsError('ERR_TRY_AGAIN', 'the queue is full');
    };
    const buffer = Buffer.from('first');
    const published = channel.eventAllocate().publish(buffer);
    buffer.write('later');
    await cluster.settled(published);
    expect(Buffer.from(await cluster.settled(delivered)).toString()).to.equal('first');
  });
});
