import type { RingId } from '../../../core/base/ring.js';
import { VotequorumClient } from '../../../core/services/votequorum/client/client.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';

const POLL_MS = 250;

/** A quorum device whose polls the test chooses, for the extremes of corosync-qdevice's timing. */
export class ScriptedDevice {
  /** By node. Default: `yes`. */
  readonly polls = new Map<number, 'yes' | 'no' | 'silent'>();

  constructor(private readonly cluster: SimulatedCluster) {}

  /** It ends with the node's daemon. */
  async start(node: number): Promise<void> {
    const program = this.cluster.program(node);
    const votequorum = new VotequorumClient(await program.connect('votequorum'), { clock: program.clock });
    const device = await votequorum.registerQdevice('Qdevice');
    let ringId: RingId;
    const timer = program.clock.timer(() => {
      const poll = this.polls.get(node) ?? 'yes';
      if (poll !== 'silent') device.poll(ringId, poll === 'yes').catch(() => undefined);
      timer.start(POLL_MS);
    });
    try {
      for await (const event of await votequorum.track()) {
        if (event.kind !== 'nodes') continue;
        ringId = event.ringId;
        timer.start(0);
      }
    } finally {
      timer.stop();
    }
  }
}
