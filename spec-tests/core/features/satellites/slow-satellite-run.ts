import { CpgClient } from '../../../../core/services/cpg/client/client.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { SatelliteCluster } from './cluster.js';
import { hostOf } from './world.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const SATELLITES = [1001, 1002, 1003, 1004, 1005];
const GROUP = 'news';
const MESSAGES = 200;
/** A tenth of the interval between messages. Their simulated network delay may differ by one step of 0.2 ms. */
const SAME_TIME_MS = 1;
/** The most that a parent may write to a satellite that does not read: the initial window, plus a frame and a message. */
const MAX_UNREAD_BYTES = (256 + 128) << 10;

/**
 * Clients on ring nodes send to satellites, one of which stops reading for a while. Compared with the same run without the pause, all
 * others must receive the same messages at the same times.
 */
export async function runSlowSatellite(seed: number): Promise<ServiceRunResult> {
  const [baseline, slow] = [new Listening(seed, false), new Listening(seed, true)];
  const violations = [
    ...(await baseline.play('all is heard')).violations,
    ...(await slow.play('all is heard')).violations,
  ];
  const violate = (property: string, text: string): void => void violations.push({ property, text });
  for (const [name, heard] of baseline.heard) {
    const other = slow.heard.get(name)!;
    const isSlow = name === `${slow.sleeper}`;
    const differs = heard.findIndex(
      ({ text, at }, i) => text !== other[i]?.text || (!isSlow && Math.abs(other[i].at - at) > SAME_TIME_MS),
    );
    if (differs < 0 && heard.length === other.length) continue;
    const [before, now] = [heard[differs], other[differs]].map((one) => (one ? `${one.text} at ${one.at}` : 'nothing'));
    violate('T9 nobody waits for a satellite', `${name} got ${now} while ${slow.sleeper} did not read, else ${before}`);
  }
  if (slow.mostUnread > MAX_UNREAD_BYTES) {
    violate('T9 nothing is queued for a satellite', `${slow.mostUnread} bytes waited for ${slow.sleeper}`);
  }
  return { violations };
}

class Listening extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  private readonly around: SatelliteCluster;
  protected readonly cluster;
  private readonly random: Random;
  readonly sleeper: number;
  /** The messages that each node's client received, and when. */
  readonly heard = new Map<string, { readonly text: string; readonly at: number }[]>();

  constructor(
    seed: number,
    private readonly sleeps: boolean,
  ) {
    super();
    this.random = new Random(seed, 'slow satellite');
    this.around = new SatelliteCluster(this.nodeIds, seed);
    this.cluster = this.around.cluster;
    this.sleeper = this.random.pick(SATELLITES);
  }

  get mostUnread(): number {
    return this.cluster.streams.mostUnsent;
  }

  protected async go(): Promise<void> {
    const { around, cluster, random, nodeIds, sleeper } = this;
    await around.formed();
    for (const id of SATELLITES) around.satellite(id);
    await cluster.run(1000);
    const near = nodeIds.map((nodeId) => {
      const { clock } = cluster.program(nodeId);
      return this.enter(nodeId, new CpgClient(cluster.node(nodeId).connect('cpg'), { clock, pid: 1 }));
    });
    for (const id of SATELLITES) this.enter(id, around.satellites.get(id)!.program());
    await cluster.run(1000);
    const parent = hostOf(around.satellites.get(sleeper)!.satellite.linkStatus.parent);
    const [from, to] = [random.between(0, 50), random.between(150, MESSAGES)];
    for (let i = 0; i < MESSAGES; i++) {
      if (this.sleeps && i === from) cluster.streams.cut(parent, hostOf(sleeper));
      if (i === to) cluster.streams.mend(parent, hostOf(sleeper));
      const text = `${i} `.padEnd(random.between(2000, 9000), '.');
      random
        .pick(near)
        .multicast(new TextEncoder().encode(text))
        .catch(() => undefined);
      await cluster.run(10);
    }
    cluster.streams.mend(parent, hostOf(sleeper));
    await cluster.run(1000);
    for (const [name, { length }] of this.heard) {
      if (length !== MESSAGES) this.violate('T1 without gaps', `${name} got ${length} of ${MESSAGES} messages`);
    }
  }

  private enter(nodeId: number, client: CpgClient): CpgClient {
    const heard: { text: string; at: number }[] = [];
    this.heard.set(`${nodeId}`, heard);
    client.listen((event) => {
      if (event.kind !== 'message') return;
      heard.push({ text: new TextDecoder().decode(event.data).split(' ')[0]!, at: this.cluster.now });
    });
    client.join(GROUP).catch(() => undefined);
    return client;
  }
}
