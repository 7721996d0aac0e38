import { B_01_01, DispatchFlags, SA_TIME_END } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import evtPlugin, {
  ChannelOpenFlags,
  EvtLibrary,
  FilterType,
  SA_EVT_EVENTID_LOST,
  type Evt,
  type EvtCallbacks,
  type EvtChannel,
} from '../../../plugins/evt/index.js';
import { HeldRequests } from '../ais/held-requests.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

const STEPS = 60;
/** More events than the queue of a subscriber that does not dispatch can hold. */
const OVERRUN = 1150;
const ALL = [{ filterType: FilterType.PASS_ALL }];

/** An event with the times of its publish call and reply, between which it was delivered or dropped. */
interface Sent {
  readonly from: number;
  until: number;
}

/**
 * Events overrun a subscriber whose requests reach the service late. It is notified of each loss, and only once of the losses that
 * preceded a notice.
 */
export function runEvents(seed: number): Promise<ServiceRunResult> {
  return new EventRun(seed).play('evt: a program comes to the end of its events');
}

class EventRun extends ClusterRun {
  protected readonly nodeIds = [1];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly sent: Sent[] = [];
  private readonly got = new Set<number>();
  /** When the program read its loss notices. */
  private readonly told: number[] = [];

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'events');
    this.cluster = new MinimalCluster({ nodes: this.nodeIds, seed, plugins: () => [evtPlugin] });
  }

  protected async go(): Promise<void> {
    const { cluster, random } = this;
    cluster.start();
    await cluster.formed(...this.nodeIds);
    const requests = new HeldRequests(cluster.program(1));
    const slow = await this.open(new EvtLibrary(requests));
    const fast = await this.open(new EvtLibrary(cluster.program(1)));
    await cluster.settled(slow.channel.eventSubscribe(ALL, 1));
    await this.publish(fast.channel, OVERRUN);
    for (let step = 0; step < STEPS; step++) {
      switch (random.weighted({ publish: 4, dispatch: 4, hold: 1, release: 1 })) {
        case 'publish':
          await this.publish(fast.channel, random.between(1, 20));
          break;
        case 'dispatch':
          for (let count = random.between(1, 20); count > 0; count--) await slow.evt.dispatch(DispatchFlags.ONE);
          break;
        case 'hold':
          requests.hold();
          break;
        case 'release':
          requests.release();
      }
      await cluster.run(random.below(3));
    }
    requests.release();
    for (let before = -1; before !== this.got.size + this.told.length;) {
      before = this.got.size + this.told.length;
      await cluster.run(10);
      await slow.evt.dispatch(DispatchFlags.ALL);
    }
    this.check();
  }

  private async open(library: EvtLibrary): Promise<{ evt: Evt; channel: EvtChannel }> {
    const { PUBLISHER, SUBSCRIBER, CREATE } = ChannelOpenFlags;
    const eventDeliver: EvtCallbacks['eventDeliver'] = (_, event) => {
      if (event.attributesGet().eventId === SA_EVT_EVENTID_LOST) this.told.push(this.cluster.now);
      else this.got.add(new DataView(event.dataGet().buffer).getUint32(0));
    };
    const evt = await this.cluster.settled(library.initialize({ eventDeliver }, B_01_01));
    const opened = evt.channelOpen('E', PUBLISHER | SUBSCRIBER | CREATE, SA_TIME_END);
    return { evt, channel: await this.cluster.settled(opened) };
  }

  private async publish(channel: EvtChannel, count: number): Promise<void> {
    const { cluster, sent } = this;
    const event = channel.eventAllocate();
    const work = Array.from({ length: count }, async () => {
      const one = { from: cluster.now, until: Infinity };
      const data = new DataView(new ArrayBuffer(4));
      data.setUint32(0, sent.push(one) - 1);
      await event.publish(new Uint8Array(data.buffer));
      one.until = cluster.now;
    });
    await cluster.settled(Promise.all(work));
  }

  private check(): void {
    const { told } = this;
    const lost = this.sent.filter((_, number) => !this.got.has(number));
    const unsaid = lost.find(({ from }) => !told.some((at) => at >= from));
    if (unsaid !== undefined) {
      this.violate(
        'evt: every loss is told',
        `one of ${unsaid.from} ms is not; there were notices at ${told.join(', ')}`,
      );
    }
    told.forEach((at, i) => {
      const before = told[i - 1] ?? -Infinity;
      if (lost.some(({ from, until }) => until >= before && from <= at)) return;
      this.violate('evt: a loss is told once', `nothing was lost between the notices at ${before} and ${at} ms`);
    });
  }
}
