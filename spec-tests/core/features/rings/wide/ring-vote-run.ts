import { provide } from '../../../../../core/host/contract/capabilities.js';
import { cpgPlugin } from '../../../../../core/services/cpg/index.js';
import { widePlugin, type WideEngine } from '../../../../../core/features/rings/wide/index.js';
import { RING_LINKS } from '../../../../../core/features/rings/wide/links.js';
import { WIDE_LIST } from '../../../../../core/features/rings/wide/list.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import { RuleCluster, type RuleClusterOptions } from '../../../host/authority/rule-cluster.js';
import { W8 } from '../../rings/wide/checker.js';
import { configurationOf } from '../../../host/authority/authority-run.js';
import type { ServiceRunResult } from '../../../../system/sim/cluster-run.js';

const SPLITS = 3;
/** Longer than the parts of a ring need to form, to get a device's vote, and to lose a lease. */
const SETTLE_MS = 8000;
const DEVICE_SETTLE_MS = 20_000;

/** One ring under any quorum rule. It hears no other ring, so each of its parts is a side. */
export class VotingRing extends RuleCluster {
  constructor(options: RuleClusterOptions) {
    const ignore = (): void => undefined;
    super({
      ...options,
      plugins: () => [cpgPlugin(), widePlugin({ ring: 'a' })],
      capabilities: {
        ...provide(RING_LINKS, () => ({ listen: ignore, startBackbone: ignore, stopBackbone: ignore, send: ignore })),
        ...provide(WIDE_LIST, () => ({ configured: () => ['news'], follow: ignore, announce: ignore, reform: ignore })),
      },
    });
  }

  async form(): Promise<void> {
    this.start(...this.nodeIds);
    await this.simulated.formed(...this.nodeIds);
    // The voters follow the members, and the devices register.
    await this.simulated.run(4000);
  }

  /** The vote must not depend on a program that uses the durable services. */
  protected override work(): void {}

  status(node: number): WideEngine['status'] {
    return (this.simulated.node(node).host.service('wide')!.engine as WideEngine).status;
  }

  /** The nodes that count the ring's vote for their side, once the last fault has had its effect. */
  async counting(): Promise<number[]> {
    await this.simulated.run(this.device === undefined ? SETTLE_MS : DEVICE_SETTLE_MS);
    return this.running.filter((node) => this.status(node).rings[0]!.quorate);
  }
}

/** Splits a ring several times without a merge between, which makes two parts quorate under most rules. */
export async function runRingVote(seed: number): Promise<ServiceRunResult> {
  const ring = new VotingRing(configurationOf(seed));
  const random = new Random(seed, 'ring vote');
  const texts: string[] = [];
  try {
    await ring.form();
    for (let split = 0; split < SPLITS; split++) {
      const side = random.shuffled(ring.nodeIds).slice(0, Math.min(split + 1, ring.nodeIds.length >> 1));
      ring.split(side, random.chance(0.5) ? side : []);
      const counting = await ring.counting();
      if (new Set(counting.map((node) => side.includes(node))).size > 1)
        texts.push(`nodes ${counting} count the vote while ${side} are cut off`);
    }
    ring.split([]);
    // A node that has lost its lease twice stays away for longer than the parts need to settle.
    await ring.simulated.formed(...ring.nodeIds);
    const counting = await ring.counting();
    if (counting.length < ring.nodeIds.length) texts.push(`only nodes ${counting} count the vote of the whole ring`);
  } finally {
    ring.simulated.close();
  }
  return { violations: texts.map((text) => ({ property: W8, text })) };
}
