import { DurableEngine, Nothing, definePlugin, jsonCodec, ordered, type PluginContext } from 'chorale/sdk';

const SERVICE = { id: 52, name: 'faulty' } as const;
const number = jsonCodec<number>();

export const Operations = {
  append: ordered(0, number, Nothing),
  fail: ordered(1, Nothing, Nothing),
};

/** A durable list of numbers, with a handler that throws. */
class FaultyEngine extends DurableEngine<number[]> {
  constructor(context: PluginContext) {
    super(context, SERVICE, []);
    this.serve(Operations.append, (value) => {
      this.state.push(value);
      return {};
    });
    this.serve(Operations.fail, () => {
      throw new TypeError('a mistake');
    });
  }

  protected stage(): number[] {
    return [];
  }

  protected *snapshot(state: number[]): Iterable<Uint8Array> {
    for (const value of state) yield number.encode(value);
  }

  protected load(stage: number[], record: Uint8Array): void {
    stage.push(number.decode(record));
  }

  protected ownersGone(): void {}
}

export default definePlugin({
  name: SERVICE.name,
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  create: (context) => new FaultyEngine(context),
});
