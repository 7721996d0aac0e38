import { expect } from 'chai';
import { B_01_01, SA_TIME_END, type LibraryBindings, type ServiceConnection } from 'chorale/sdk';
import ckptPlugin, {
  CreationFlags,
  OpenFlags as CheckpointFlags,
  SA_CKPT_DEFAULT_SECTION_ID,
} from '../../../plugins/ckpt/index.js';
import evtPlugin, { ChannelOpenFlags } from '../../../plugins/evt/index.js';
import lckPlugin, { LockMode, ResourceOpenFlags } from '../../../plugins/lck/index.js';
import msgPlugin, { OpenFlags } from '../../../plugins/msg/index.js';
import { AisCluster } from './cluster.js';
import { libraries } from './libraries.js';

/** What a program says to its daemon and hears from it, and what the daemons say to each other. */
interface Cost {
  requests: number;
  events: number;
  ringMessages: number;
}

/** So many are done one after the other. */
const TIMES = 50;

/** Three nodes, and what everybody says since `begin`. */
class Costs {
  private readonly said = { requests: 0, events: 0 };
  private before = 0;

  constructor(
    readonly ais: AisCluster,
    private readonly service: string,
  ) {}

  /** A program on a node, whose requests and events count. */
  program(nodeId: number): LibraryBindings {
    const { said, ais } = this;
    const { clock, entropy, connect } = ais.cluster.program(nodeId);
    const counted = async (service: string): Promise<ServiceConnection> => {
      const connection = await connect(service);
      const { send, onEvent } = connection;
      connection.send = (message) => {
        send.call(connection, message);
        said.requests++;
      };
      connection.onEvent = (listener) =>
        onEvent.call(connection, (event) => {
          said.events++;
          listener(event);
        });
      return connection;
    };
    return { clock, entropy, connect: counted };
  }

  /** What one costs, to the next half. */
  async of(once: () => Promise<unknown>): Promise<Cost> {
    await this.ais.quiet();
    Object.assign(this.said, { requests: 0, events: 0 });
    this.before = this.ringMessages;
    for (let i = 0; i < TIMES; i++) await this.ais.settled(once());
    await this.ais.quiet();
    const each = (count: number): number => Math.round((2 * count) / TIMES) / 2;
    const { requests, events } = this.said;
    return {
      requests: each(requests),
      events: each(events),
      ringMessages: each(this.ringMessages - this.before),
    };
  }

  private get ringMessages(): number {
    const { cluster, nodes } = this.ais;
    const sent = nodes.flatMap((nodeId) =>
      cluster.node(nodeId).status.services.flatMap(({ service, tx }) => (service === this.service ? tx : [])),
    );
    return sent.reduce((sum, count) => sum + count, 0);
  }
}

const attributes = { creationFlags: 0, size: [65536, 65536, 65536, 65536], retentionTime: 0n };

/** The costs of the services' common calls. `npm run bench` measures them on real daemons. */
export function costRows(): void {
  it('a message, sent on one node and got on another', async () => {
    const ais = await AisCluster.of([1, 2, 3], [msgPlugin]);
    const costs = new Costs(ais, 'msg');
    const open = (nodeId: number) => ais.settled(libraries.msg(costs.program(nodeId)).initialize({}, B_01_01));
    const [sender, reader] = [await open(1), await open(2)];
    const queue = await ais.settled(reader.queueOpen('Q', attributes, OpenFlags.CREATE, SA_TIME_END));
    const data = new Uint8Array(100);
    const once = async (): Promise<void> => {
      const got = queue.messageGet(SA_TIME_END);
      await sender.messageSend('Q', { data }, SA_TIME_END);
      await got;
    };
    expect(await costs.of(once)).to.deep.equal({ requests: 3, events: 2, ringMessages: 2 });
  });

  it('a write of a checkpoint, and a read', async () => {
    const ais = await AisCluster.of([1, 2, 3], [ckptPlugin]);
    const costs = new Costs(ais, 'ckpt');
    const ckpt = await ais.settled(libraries.ckpt(costs.program(1)).initialize({}, B_01_01));
    const limits = { checkpointSize: 100, maxSections: 1, maxSectionSize: 100, maxSectionIdSize: 0 };
    const checkpoint = await ais.settled(
      ckpt.checkpointOpen(
        'C',
        { creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: 0n, ...limits },
        CheckpointFlags.READ | CheckpointFlags.WRITE | CheckpointFlags.CREATE,
        SA_TIME_END,
      ),
    );
    const section = { sectionId: SA_CKPT_DEFAULT_SECTION_ID };
    const write = () => checkpoint.write([{ ...section, dataBuffer: new Uint8Array(100) }]);
    expect(await costs.of(write)).to.deep.equal({ requests: 1, events: 1, ringMessages: 1 });
    expect(await costs.of(() => checkpoint.read([section]))).to.deep.equal({ requests: 1, events: 1, ringMessages: 0 });
  });

  it('an event that is published on one node, with a subscriber on another', async () => {
    const ais = await AisCluster.of([1, 2, 3], [evtPlugin]);
    const costs = new Costs(ais, 'evt');
    const { PUBLISHER, SUBSCRIBER, CREATE } = ChannelOpenFlags;
    let got = 0;
    const callbacks = { eventDeliver: () => got++ };
    const channelOn = async (nodeId: number) => {
      const evt = libraries.evt(costs.program(nodeId)).initialize(callbacks, B_01_01, { dispatch: 'automatic' });
      return ais.settled((await ais.settled(evt)).channelOpen('E', PUBLISHER | SUBSCRIBER | CREATE, SA_TIME_END));
    };
    const [publisher, subscriber] = [await channelOn(1), await channelOn(2)];
    await ais.settled(subscriber.eventSubscribe([], 1));
    const event = publisher.eventAllocate();
    const cost = await costs.of(() => event.publish(new Uint8Array(100)));
    expect(cost).to.deep.equal({ requests: 1, events: 2, ringMessages: 1 });
    expect(got).to.equal(TIMES);
  });

  it('a lock and its unlock', async () => {
    const ais = await AisCluster.of([1, 2, 3], [lckPlugin]);
    const costs = new Costs(ais, 'lck');
    const lck = await ais.settled(libraries.lck(costs.program(1)).initialize({}, B_01_01));
    const resource = await ais.settled(lck.resourceOpen('R', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END));
    const once = async (): Promise<void> => {
      const { lockId } = await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END);
      await lck.resourceUnlock(lockId, SA_TIME_END);
    };
    expect(await costs.of(once)).to.deep.equal({ requests: 2, events: 2, ringMessages: 2 });
  });
}
