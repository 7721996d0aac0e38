import { ReplicatedEngine, definePlugin, type PluginContext, type SendOutcome } from 'chorale/sdk';
import { SimulatedCluster, type SimulatedClusterOptions } from 'chorale/testing';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';
import { Letter, Post } from './post.proto.js';

export class PostEngine extends ReplicatedEngine<{ count: number }> {
  readonly received: (Letter & { sender: number })[] = [];
  readonly outcomes: [serial: number, SendOutcome][] = [];
  onLetter = (): void => undefined;

  constructor(context: PluginContext, durable: boolean) {
    super(context, { ...Post.service, durable }, { count: 0 });
    this.serveDirect(Post.Deliver, (letter, sender) => {
      this.onLetter();
      this.received.push({ ...letter, sender });
    });
    this.serve(Post.Count, () => {
      this.state.count++;
      return {};
    });
    this.serve(Post.Announce, ({ serial }) => {
      this.post(1, serial);
      return {};
    });
  }

  get tally(): { count: number } {
    return this.state;
  }

  post(node: number, serial: number, bytes = 0): boolean {
    const letter = { serial, text: textOf(serial, bytes) };
    return this.sendTo(node, Post.Deliver, letter, (outcome) => void this.outcomes.push([serial, outcome]));
  }

  count(): void {
    this.command(Post.Count, { serial: 0, text: textOf(0, 0) });
  }

  /** The compiler checks this method: each line behind a directive must be refused. */
  mistakes(letter: Letter): void {
    // @ts-expect-error the letter has no text
    this.sendTo(1, Post.Deliver, { serial: 1 });
    // @ts-expect-error the rpc is a command
    this.sendTo(1, Post.Count, letter);
    // @ts-expect-error the rpc is direct
    this.command(Post.Deliver, letter);
    // @ts-expect-error the handler is async
    this.serveDirect(Post.Deliver, async () => await Promise.resolve());
  }

  protected ownersGone(): void {}
  protected stage(): { count: number } {
    return { count: 0 };
  }
  protected snapshot({ count }: { count: number }): Uint8Array[] {
    return count === 0 ? [] : [Letter.encode({ serial: count, text: textOf(0, 0) })];
  }
  protected load(stage: { count: number }, record: Uint8Array): void {
    stage.count = Letter.decode(record).serial;
  }
  protected merge(branches: readonly { state: { count: number } }[]): { count: number } {
    return branches[0]!.state;
  }
}

export function textOf(serial: number, bytes: number): Buffer {
  return Buffer.alloc(bytes, `${serial};`);
}

export interface PostOptions extends Partial<SimulatedClusterOptions> {
  readonly durable: boolean;
  readonly hasUnicasts?: boolean;
}

/** Nodes 1 to 3 run the plugin. */
export class PostOffice {
  readonly cluster: SimulatedCluster;
  /** All that have ever run, with their nodes. */
  readonly engines = new Map<PostEngine, number>();

  constructor({ durable, hasUnicasts = true, ...options }: PostOptions) {
    const create = (context: PluginContext): PostEngine => {
      const engine = new PostEngine(context, durable);
      this.engines.set(engine, context.nodeId);
      return engine;
    };
    const plugin = definePlugin({ name: 'post', version: '1.0.0', sdk: 1, service: Post.service, create });
    this.cluster = new SimulatedCluster({
      nodes: [1, 2, 3],
      plugins: (node) => (node <= 3 ? [plugin] : []),
      ...(!hasUnicasts && { parameters: { ...DEFAULT_RING_PARAMETERS, tokenOnDemand: false, sequencer: false } }),
      ...options,
    });
  }

  at(node: number): PostEngine {
    return this.cluster.node(node).host.services.find(({ name }) => name === 'post')!.engine as PostEngine;
  }
}
