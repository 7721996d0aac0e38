import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { Redis } from 'ioredis';
import { freePort } from '../../core/platform/free-port.js';
import { temporaryDirectory } from '../../core/platform/loopback-layout.js';
import type { Call } from './least-costs.js';
import { processorMicrosecondsOf } from './loopback.js';

const HOST = '127.0.0.1';
const REPLICAS = 2;
const WAIT_MS = 30_000;

/** A Redis primary with two replicas on loopback, all in memory, and the commands that do the work of each SA Forum call. */
export class ReplicatedRedis {
  private readonly servers: ChildProcess[] = [];
  private readonly clients: Redis[] = [];
  private readonly ports: number[] = [];

  private constructor(private readonly directory: string) {}

  static async start(): Promise<ReplicatedRedis> {
    const redis = new ReplicatedRedis(await temporaryDirectory('chorale-bench-'));
    try {
      for (let i = 0; i <= REPLICAS; i++) await redis.startServer();
    } catch (error) {
      await redis.close();
      throw error;
    }
    return redis;
  }

  get processorMicroseconds(): number {
    return processorMicrosecondsOf(this.servers);
  }

  /** The operations of `lines` concurrent loops. A change returns when both replicas have it. */
  async operations(call: Call, lines: number, data: Uint8Array): Promise<(() => Promise<unknown>)[]> {
    const value = Buffer.from(data);
    const [writer, reader] = [this.connect(0), this.connect(0)];
    const [written, taken] = [replicatedBy(writer), replicatedBy(reader)];
    await this.connect(1).subscribe('bench');
    await written(writer.set('section', value));
    const operations: Record<Call, (line: number) => Promise<unknown>> = {
      'queue message': async () => {
        await written(writer.lpush('queue', value));
        await taken(reader.rpopBuffer('queue'));
      },
      'checkpoint write': () => written(writer.setrange('section', 0, value)),
      'checkpoint read': () => writer.getBuffer('section'),
      event: () => writer.publish('bench', value),
      'lock and unlock': async (line) => {
        await written(writer.set(`lock ${line}`, 1, 'NX'));
        await written(writer.del(`lock ${line}`));
      },
    };
    return Array.from({ length: lines }, (_, line) => () => operations[call](line));
  }

  async close(): Promise<void> {
    for (const client of this.clients) client.disconnect();
    const running = this.servers.filter(({ pid, exitCode, signalCode }) => pid && exitCode === null && !signalCode);
    for (const server of running) server.kill('SIGKILL');
    await Promise.all(running.map((server) => once(server, 'close')));
    rmSync(this.directory, { recursive: true, force: true });
  }

  private async startServer(): Promise<void> {
    const [primary] = this.ports;
    const port = await freePort([HOST]);
    const options = { bind: HOST, port, save: '', dir: this.directory, dbfilename: `${port}.rdb` };
    const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, `${value}`]);
    const role = primary === undefined ? ['--repl-diskless-sync-delay', '0'] : ['--replicaof', HOST, `${primary}`];
    const server = spawn('redis-server', [...args, ...role], { stdio: ['ignore', 'pipe', 'inherit'] });
    this.servers.push(server);
    this.ports.push(port);
    let log = '';
    await new Promise<void>((resolve, reject) => {
      server.on('error', ({ message }) => reject(new Error(`install redis-server: ${message}`)));
      server.on('close', () => reject(new Error(`redis-server has ended:\n${log}`)));
      server.stdout.on('data', (text: Buffer) => (log += text.toString()).includes('Ready to accept') && resolve());
    });
  }

  private connect(server: number): Redis {
    const client = new Redis(this.ports[server]!, HOST, { enableAutoPipelining: true });
    this.clients.push(client);
    return client;
  }
}

/** All changes of one tick share one WAIT, which is the fastest way to use it. */
function replicatedBy(client: Redis): (change: Promise<unknown>) => Promise<void> {
  let shared: Promise<number> | undefined;
  const wait = (): Promise<number> => {
    shared = undefined;
    return client.wait(REPLICAS, WAIT_MS);
  };
  return async (change) => {
    const [, replicas] = await Promise.all([change, (shared ??= Promise.resolve().then(wait))]);
    if (replicas < REPLICAS) throw new Error(`only ${replicas} replicas of Redis have a change`);
  };
}
