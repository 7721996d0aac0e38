import { connect, type Socket } from 'node:net';
import { defineEffect, defineService } from 'chorale/sdk';

/** Enough of PostgreSQL's protocol for a password and statements without results. */
class Connection {
  private readonly socket: Socket;
  private received = Buffer.alloc(0);
  private waiting!: { resolve(): void; reject(error: Error): void };
  readonly ready: Promise<void>;

  constructor(
    port: number,
    private readonly password: string,
  ) {
    this.socket = connect(port, '127.0.0.1').setNoDelay();
    this.socket.on('data', (data: Buffer) => this.onData(data)).on('error', (error) => this.waiting.reject(error));
    this.ready = this.request('', '\0\x03\0\0user\0postgres\0');
  }

  request(type: string, text: string): Promise<void> {
    this.send(type, text);
    return new Promise((resolve, reject) => (this.waiting = { resolve, reject }));
  }

  private send(type: string, text: string): void {
    const message = Buffer.from(`${type}0000${text}\0`);
    message.writeUInt32BE(message.length - type.length, type.length);
    this.socket.write(message);
  }

  private onData(data: Buffer): void {
    let rest = Buffer.concat([this.received, data]);
    for (; rest.length >= 5 && rest.length > rest.readUInt32BE(1); rest = rest.subarray(1 + rest.readUInt32BE(1))) {
      const type = rest.toString('latin1', 0, 1);
      if (type === 'R' && rest.readUInt32BE(5) !== 0) this.send('p', this.password);
      if (type === 'E') this.socket.destroy(new Error(rest.toString('utf8', 5, rest.readUInt32BE(1))));
      if (type === 'Z' && !this.socket.destroyed) this.waiting.resolve();
    }
    this.received = rest;
  }
}

const idle: Connection[] = [];

const insert = defineEffect({
  timeoutMs: 60_000,
  async run({ settings }, n: number) {
    const connection = idle.pop() ?? new Connection(Number(settings['port']), String(settings['password']));
    await connection.ready;
    await connection.request('Q', `insert into rows values (${n}, ${settings['node']})`);
    // The row is committed, so whatever interrupts the run now makes a duplicate.
    await connection.request('Q', 'select pg_sleep(seconds) from pace');
    idle.push(connection);
    return { n, at: new Date() };
  },
  done: ({ state }, { n, at }) => state.set(`done/${n}`, at.slice(0, 10)),
  failed: ({ state }, error, n) => state.set(`failed/${n}`, error),
});

export default defineService({
  name: 'rows',
  changes: {
    add({ timers }, first: number, count: number) {
      for (let n = first; n < first + count; n++) timers.start(`row/${n}`, 0, 'insert', n);
    },
  },
  effects: { insert },
  reads: { counts: ({ state }) => ({ done: state.count('done/'), failed: state.list('failed/', { limit: 1 }) }) },
});
