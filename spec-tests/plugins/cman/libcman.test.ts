import { expect } from 'chai';
import { PacketReader } from '../../../plugins/cman/libcman/packet.js';
import { Command } from '../../../plugins/cman/libcman/protocol.js';
import { Fields } from '../../../plugins/cman/libcman/fields.js';
import { CmanCluster, type OldProgram } from './cluster.js';

const bytes = (hex: string): Uint8Array =>
  Uint8Array.from(hex.replaceAll(' ', '').match(/../g)!, (two) => parseInt(two, 16));
/** The version of an answer is left undefined by the original; here it is the protocol's. */
const hex = (message: Uint8Array): string => Buffer.from(message).toString('hex');
const GET_CLUSTER = '4e414d43 03000010 14000000 91000000 00000000';

function numbers(...values: number[]): Uint8Array {
  const fields = new Fields(4 * values.length);
  values.forEach((value, i) => fields.set32(4 * i, value));
  return fields.bytes;
}

/** The status of the answer to one request. */
function status(program: OldProgram, command: number, body?: Uint8Array): number | undefined {
  program.send(command, body);
  const answer = program.received.find((one) => one.command === (command | 0x40000000) >>> 0);
  return answer && new Fields(4, answer.body).i32(0);
}

describe('libcman’s protocol', () => {
  it('answers as the original did (11: captured bytes)', async () => {
    const cluster = await CmanCluster.formed([1, 2]);
    const { connection } = cluster.program(1);
    const ask = (request: string): string => {
      connection.write(bytes(request));
      return connection.received.splice(0).map(hex).join('');
    };
    // "alpha", 3169, and the ring's sequence number.
    expect(ask(GET_CLUSTER)).to.match(/^4e414d430300001030000000910000400000000000000000616c706861(00){13}610c.{8}$/);
    expect(ask('4e414d43 03000010 14000000 09000000 00000000')).to.equal(
      '4e414d43030000102800000009000040000000000000000006000000020000000000000001000000',
    );
    expect(ask('4e414d43 03000010 14000000 05000000 00000000')).to.match(/18000000050000400000000001000000$/);
    // Privileged, on the socket for all.
    expect(ask('4e414d43 03000010 18000000 04000080 00000000 03000000')).to.match(/040000c000000000ffffffff$/);
    const node = ask(`4e414d43 03000010 cc010000 90000000 00000000 b8010000 02000000${'00'.repeat(432)}`);
    expect(node.slice(48, 96)).to.match(/^b8010000020000000000000000000000.{8}02000000$/);
    expect(node.slice(96, 102)).to.equal('6e3200');
  });

  it('has data, ports and their events between nodes (6, 7)', async () => {
    const cluster = await CmanCluster.formed([1, 2]);
    const [one, two] = [cluster.program(1), cluster.program(2)];
    one.connection.write(bytes('4e414d43 03000010 18000000 01010000 00000000 0b000000'));
    await cluster.simulated.run(50);
    const came = (program: OldProgram): string[] =>
      program.connection.received.splice(0).map((one) => hex(one).slice(16));
    // The status of BIND, and its own port.
    expect(came(one)).to.deep.equal(['18000000010100400000000000000000', '1c00000002010000000000000200000001000000']);
    two.send(Command.BIND, numbers(11));
    await cluster.simulated.run(50);
    expect(came(one)).to.deep.equal(['1c00000002010000000000000200000002000000']);
    came(two);
    two.connection.write(bytes('4e414d43 03000010 25000000 00010000 00000000 00000000 00000000 68656c6c6f20616c6c'));
    await cluster.simulated.run(50);
    const delivered = ['250000000001004000000000020000000b00000068656c6c6f20616c6c'];
    expect([came(one), came(two)]).to.deep.equal([delivered, delivered]);
    // A second port gives the first one back.
    two.send(Command.BIND, numbers(12));
    await cluster.simulated.run(50);
    expect(came(one)).to.deep.equal(['1c00000002010000000000000000000002000000']);
    two.connection.close();
    one.send(Command.BIND, numbers(12));
    await cluster.simulated.run(50);
    expect(status(one, Command.IS_LISTENING, numbers(12, 2))).to.equal(-16);
    await cluster.simulated.run(50);
    expect(status(one, Command.IS_LISTENING, numbers(12, 2))).to.equal(0);
    expect(status(one, Command.IS_LISTENING, numbers(12, 1))).to.equal(1);
  });

  it('tells of changes in the original’s order (7): who comes, who goes', async () => {
    const cluster = new CmanCluster([1, 2]);
    cluster.simulated.start(2);
    await cluster.simulated.formed(2);
    const program = cluster.program(2);
    program.send(Command.NOTIFY);
    program.send(Command.START_CONFCHG);
    expect(program.received.map(({ command }) => command)).to.deep.equal([0x40000001, 0x400000c0]);
    const told = (): string[] => program.received.map(({ command, body }) => `${command.toString(16)} ${hex(body)}`);
    cluster.simulated.start(1);
    await cluster.simulated.formed(1, 2);
    expect(told()).to.deep.equal(['103 020000000000000001000000010000000200000001000000', '102 0100000001000000']);
    cluster.simulated.crash(1);
    await cluster.simulated.formed(2);
    const gone = told();
    expect(gone[0]).to.equal('102 0100000000000000');
    expect(gone).to.include('103 0100000001000000000000000200000001000000');
  });

  it('asks programs before the node leaves (8)', async () => {
    const cluster = await CmanCluster.formed([1, 2]);
    const [first, second] = [cluster.program(1, 'cman_admin'), cluster.program(1, 'cman_admin')];
    const listener = cluster.program(1);
    listener.send(Command.NOTIFY);
    listener.received.splice(0);
    expect(status(first, Command.TRY_SHUTDOWN, numbers(2))).to.equal(undefined);
    expect(listener.received.map(({ body }) => hex(body))).to.deep.equal(['0300000002000000']);
    expect(status(second, Command.TRY_SHUTDOWN, numbers(0))).to.equal(-114);
    listener.send(Command.SHUTDOWN_REPLY, numbers(0));
    expect(listener.received).to.deep.equal([]);
    expect(first.received.map(({ body }) => hex(body))).to.deep.equal(['f0ffffff']);
    // Who does not answer has said no, after five seconds.
    first.send(Command.TRY_SHUTDOWN, numbers(0));
    await cluster.simulated.run(4900);
    expect(first.received).to.deep.equal([]);
    await cluster.simulated.run(200);
    expect(first.received.map(({ body }) => hex(body))).to.deep.equal(['f0ffffff']);
    // Who is gone has nothing against it.
    first.send(Command.TRY_SHUTDOWN, numbers(0));
    listener.connection.close();
    await cluster.simulated.run(50);
    expect(first.received.map(({ body }) => hex(body))).to.deep.equal(['00000000']);
    expect(cluster.daemons.get(1)!.ended).to.have.length(1);
  });

  it('has the original’s status codes (11)', async () => {
    const cluster = await CmanCluster.formed([1, 2]);
    const [all, admin] = [cluster.program(1), cluster.program(1, 'cman_admin')];
    const nodeRecord = (id: number): Uint8Array => new Fields(440).set32(0, 440).set32(4, id).bytes;
    const device = (name: string): Uint8Array => new Fields(20).set32(0, 1).setText(4, 16, name).bytes;
    const { bytes: oldVersion } = new Fields(16).set32(0, 6).set32(4, 1);
    const wanted: readonly (readonly [OldProgram, number, Uint8Array | undefined, number])[] = [
      [all, Command.GET_NODE, nodeRecord(9), -2],
      [all, Command.GET_NODE, nodeRecord(-1), -2],
      [all, Command.GET_NODE_EXTRA, numbers(9), -22],
      [all, Command.IS_LISTENING, numbers(5, 9), -2],
      [all, Command.IS_LISTENING, numbers(5, 2), -16],
      [all, Command.BIND, numbers(300), -22],
      [all, Command.BIND, numbers(0), -22],
      [admin, Command.BIND, numbers(5), -22],
      [admin, Command.NOTIFY, undefined, -22],
      [admin, Command.POLL_DEVICE, numbers(1), -22],
      [admin, Command.UPDATE_DEVICE, device('qd'), -22],
      [admin, Command.REGISTER_DEVICE, device('n2'), -114],
      [admin, Command.REGISTER_DEVICE, device('qd'), 0],
      [admin, Command.REGISTER_DEVICE, device('other'), -16],
      [admin, Command.POLL_DEVICE, numbers(1), 0],
      [admin, Command.UNREGISTER_DEVICE, undefined, -16],
      [admin, Command.KILL_NODE, numbers(9), -22],
      [admin, Command.SET_VERSION, oldVersion, -22],
      [admin, 0x800000c4, undefined, -22],
      [all, 0x77, undefined, -22],
    ];
    for (const [program, command, body, expected] of wanted) {
      expect(status(program, command, body), command.toString(16)).to.equal(expected);
    }
    all.send(Command.BIND, numbers(5));
    const other = cluster.program(1);
    expect(status(other, Command.BIND, numbers(5))).to.equal(-98);
    // Nothing is ever answered to data that cannot be sent: a program would take it for data.
    other.send(Command.DATA, numbers(0, 0));
    other.send(Command.DATA, numbers(0, 300));
    expect(other.received).to.deep.equal([]);
  });

  it('takes requests in pieces and several at once; one of an impossible length ends that connection alone', async () => {
    const cluster = await CmanCluster.formed([1]);
    const { connection } = cluster.program(1);
    const request = bytes(GET_CLUSTER);
    for (const byte of request) connection.write(Uint8Array.of(byte));
    connection.write(bytes(GET_CLUSTER + GET_CLUSTER));
    expect(connection.received).to.have.length(3);
    const other = cluster.program(1);
    other.connection.write(bytes('4e414d43 03000010 ffffff7f 91000000 00000000'));
    expect(other.received.map(({ body }) => hex(body))).to.deep.equal(['eaffffff']);
    expect([other.connection.open, connection.open]).to.deep.equal([false, true]);
    // Another protocol is refused, and the connection goes on.
    connection.received.splice(0);
    connection.write(bytes('4e414d43 02000010 14000000 91000000 00000000'));
    connection.write(bytes(GET_CLUSTER));
    const [refused, good] = connection.received.flatMap((one) => [...new PacketReader().read(one)]);
    expect([hex(refused!.body), good!.body.length]).to.deep.equal(['eaffffff', 28]);
  });
});
