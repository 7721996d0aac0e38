import { DurableEngine, Nothing, definePlugin, jsonCodec, local, ordered } from 'chorale/sdk';
import type { PluginContext } from 'chorale/sdk';

export const SERVICE = { id: 59, name: 'sequence' } as const;

const number = jsonCodec<number>();

export const Operations = {
  next: ordered(0, Nothing, number),
  last: local(1, Nothing, number),
};

interface State {
  last: number;
}

/** Issues consecutive numbers, and never the same one twice. */
class SequenceEngine extends DurableEngine<State> {
  constructor(context: PluginContext) {
    super(context, SERVICE, { last: 0 });
    // Runs on every node when a majority has the request on disk, and again when a node replays its log.
    this.serve(Operations.next, () => ++this.state.last);
    // Runs on the client's node, and sees every number that any node has issued.
    this.serveRead(Operations.last, () => this.state.last);
  }

  protected stage(): State {
    return { last: 0 };
  }

  protected snapshot({ last }: State): Iterable<Uint8Array> {
    return [number.encode(last)];
  }

  protected load(stage: State, record: Uint8Array): void {
    stage.last = number.decode(record);
  }

  protected ownersGone(): void {
    // Clients own nothing here.
  }
}

/** The manifest, which the daemon loads when the configuration names this file. */
export default definePlugin({
  name: 'sequence',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  create: (context) => new SequenceEngine(context),
});
