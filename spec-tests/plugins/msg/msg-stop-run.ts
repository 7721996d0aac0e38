import { ClientHub } from '../../../core/host/clients/client-hub.js';
import { connectLocally } from '../../../core/host/clients/local-connection.js';
import type { ServiceConnection } from '../../../core/client/protocol/service-connection.js';
import { TunnelEnds } from '../../../core/features/satellites/engine/tunnel-ends.js';
import { Tunnel } from '../../../core/features/satellites/engine/tunnel.js';
import { weightOf } from '../../../core/features/satellites/link/tunnel-entries.js';
import { B_01_01, SA_TIME_END, type SaError } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import msgPlugin, { CreationFlags, MsgLibrary, OpenFlags, type MsgQueue } from '../../../plugins/msg/index.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { range } from '../../support/effort.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const PLANNED = ['stop', 'restart of the service', 'stop of the satellite', 'stop of the parent'] as const;
export const ENDINGS = [...PLANNED, 'crash', 'crash of the satellite'] as const;

const SENT = range(0, 60);
const LINK = { nodeId: 1001, run: 1, link: 1 };
const LINK_MS = 2;

/** A reader's daemon ends while messages are on their way. The seed selects the ending in turn. Node 1 runs `other`. */
export function runMsgStops(seed: number): Promise<ServiceRunResult> {
  return new MsgStopRun(seed).play('msg: the next reader opens the queue');
}

interface Reader {
  readonly name: string;
  readonly isPersistent: boolean;
  readonly got: { readonly number: number; readonly redelivered: boolean }[];
}

class MsgStopRun extends ClusterRun {
  protected readonly nodeIds = [1, 2];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly ending: (typeof ENDINGS)[number];

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'stops');
    this.ending = ENDINGS[seed % ENDINGS.length]!;
    const plugins = () => [msgPlugin];
    this.cluster = new MinimalCluster({ nodes: this.nodeIds, seed, parameters: QUICK_RING, plugins });
  }

  protected async go(): Promise<void> {
    const { cluster, random, ending } = this;
    cluster.start();
    await cluster.formed(1, 2);
    const satellite = /satellite|parent/.test(ending) ? this.satellite() : undefined;
    const next = await cluster.settled(new MsgLibrary(cluster.program(1)).initialize({}, B_01_01));
    const readers = range(0, 4).map((at): Reader => ({ name: `Q${at}`, isPersistent: at % 2 === 0, got: [] }));
    const connections = await Promise.all(readers.map(() => (satellite ?? cluster.program(2)).connect('msg')));
    const queues = await cluster.settled(Promise.all(readers.map((one, at) => this.open(one, connections[at]!))));
    for (const { name } of readers) {
      const sends = SENT.map((number) => next.messageSend(name, { data: Uint8Array.of(number) }, SA_TIME_END));
      await cluster.settled(Promise.all(sends));
    }
    for (const [at, reader] of readers.entries())
      for (let calls = random.between(1, 8); calls > 0; calls--) void this.read(reader, queues[at]!, SA_TIME_END);
    await cluster.run(12 * random.fraction());
    // These programs are busy until their connection ends.
    if (random.chance(0.5)) for (const connection of connections.slice(2)) connection.pauseEvents();
    await cluster.run(3 * random.fraction());
    await this.end(satellite);
    for (const reader of readers) {
      const queue = await cluster.settled(next.queueOpen(reader.name, null, 0, SA_TIME_END));
      await cluster.settled(this.read(reader, queue, 0n));
      this.check(reader);
    }
  }

  private async end(satellite: ReturnType<MsgStopRun['satellite']> | undefined): Promise<void> {
    const { cluster, ending } = this;
    const { host } = cluster.node(2);
    if (ending === 'stop of the satellite') await cluster.settled(satellite!.handOver());
    if (ending.endsWith('satellite')) satellite!.end();
    else if (ending === 'restart of the service') {
      await cluster.settled(host.prepareUnload('msg'));
      host.restart('msg');
    } else {
      if (this.random.chance(0.3)) cluster.node(1).reform();
      if (ending !== 'crash') await cluster.settled(host.prepareStop());
      // After the handover, nothing depends on the node's last messages.
      if (ending === 'crash' || this.random.chance(0.5)) cluster.crash(2);
      else await cluster.leave(2);
      await cluster.formed(1);
    }
    await cluster.run(100);
  }

  private check({ name, isPersistent, got }: Reader): void {
    const numbers = got.map(({ number }) => number);
    const repeats = got.filter(({ number }, at) => numbers.indexOf(number) < at);
    const isComplete = new Set(numbers).size === SENT.length;
    const holds = (is: boolean, property: string): void => {
      if (!is) this.violate(property, `after a ${this.ending}, the readers of ${name} got ${numbers.join(' ')}`);
    };
    if (!this.ending.startsWith('crash'))
      holds(isComplete && repeats.length === 0, 'msg: a planned stop neither loses nor repeats');
    else if (!isPersistent) holds(repeats.length === 0, 'msg: other queues deliver at most once');
    else holds(isComplete && repeats.every((one) => one.redelivered), 'msg: a persistent queue redelivers');
  }

  private async open({ name, isPersistent }: Reader, connection: ServiceConnection): Promise<MsgQueue> {
    const { clock, entropy } = this.cluster.program(2);
    const msg = await new MsgLibrary({ clock, entropy, connect: async () => connection }).initialize({}, B_01_01);
    const creationFlags = isPersistent ? CreationFlags.PERSISTENT : 0;
    const attributes = { creationFlags, size: [100, 100, 100, 100], retentionTime: 10n ** 12n };
    return msg.queueOpen(name, attributes, OpenFlags.CREATE, SA_TIME_END);
  }

  private async read({ got }: Reader, queue: MsgQueue, timeout: bigint): Promise<void> {
    try {
      for (;;) {
        const { message, redelivered = false } = await queue.messageGet(timeout);
        got.push({ number: message.data[0]!, redelivered });
      }
    } catch (error) {
      const { spec, message } = error as SaError;
      if (!/TIMEOUT|LIBRARY|BAD_HANDLE/.test(spec)) this.violate('msg: a reader gets no other error', message);
    }
  }

  /** The tunnel of a satellite whose parent is node 2. */
  private satellite() {
    const { clock } = this.cluster.program(2);
    const parent = this.cluster.node(2).hub;
    let isUp = true;
    const later = (arrive: () => void): boolean => {
      clock.timer(() => isUp && arrive()).start(LINK_MS);
      return true;
    };
    const tunnel = new Tunnel();
    const ends: TunnelEnds = new TunnelEnds(
      () => parent,
      (_link, entry) =>
        later(() => {
          tunnel.came(entry);
          ends.sent(LINK, weightOf(entry));
        }),
      (work) => work(),
    );
    tunnel.send = (entry) => later(() => ends.came(LINK, entry));
    const hub = Object.assign(
      new ClientHub({ synchronizing: false, canMulticast: () => true, whenRoom: () => undefined }),
      { ready: true },
    );
    for (const service of tunnel.services) hub.register(service);
    return {
      connect: async (service: string) => connectLocally(hub, service, { pid: 1, uid: 0, gid: 0 }, clock),
      handOver: () => new Promise<void>((done) => tunnel.handOver(done)),
      end: (): void => {
        isUp = false;
        tunnel.parentLost();
        ends.linkLost(LINK.nodeId);
      },
    };
  }
}
