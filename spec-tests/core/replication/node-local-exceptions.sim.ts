import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import {
  Nothing,
  ReplicatedEngine,
  definePlugin,
  jsonCodec,
  local,
  notice,
  ordered,
  type Branch,
  type Operation,
  type PluginContext,
} from 'chorale/sdk';
import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { openHandle, type Handle } from '../features/satellites/user-plugins.js';

const SERVICE = { id: 60, name: 'waiters' };
const NODES = [1, 2];
const text = jsonCodec<string>();
const broken = { ...text, encode: (): Uint8Array => expect.fail('a bug in a codec') };
const WAIT = ordered(0, Nothing, Nothing);
const WAKE_ALL = ordered(1, Nothing, Nothing);
const TAKE = ordered(2, Nothing, broken);
const RECURSE = ordered(3, Nothing, Nothing);
const UNWRAP = ordered(4, text, text);
const COUNT = local(5, Nothing, jsonCodec<number>());

class Waiters extends ReplicatedEngine<string[]> {
  constructor(context: PluginContext) {
    super(context, { ...SERVICE, requireQuorum: false, safe: false }, []);
    const recurse = (): number => this.state.push('') + recurse();
    this.serve(WAIT, (_, { owner }) => {
      this.state.push(owner);
      return {};
    });
    this.serve(WAKE_ALL, () => {
      while (this.state.length > 0) this.notify(this.state.shift()!, notice(1, broken), '');
      return {};
    });
    this.serve(TAKE, () => this.state.shift()!);
    this.serve(RECURSE, () => {
      recurse();
      return {};
    });
    this.serve(UNWRAP, (inner) => text.decode(new TextEncoder().encode(inner)));
    this.serveLocal(COUNT, () => this.state.length);
  }

  protected stage = (): string[] => [];
  protected snapshot = (state: string[]) => state.map((owner) => text.encode(owner));
  protected load = (stage: string[], record: Uint8Array) => void stage.push(text.decode(record));
  protected merge = (branches: readonly Branch<string[]>[]) => branches[0]!.state;
  protected ownersGone = () => undefined;
}

describe('a deterministic ordered handler with a bad request', () => {
  const create = (context: PluginContext) => new Waiters(context);
  let cluster: SimulatedCluster;
  let waiters: Handle[];
  const open = (node: number) => cluster.settled(openHandle(SERVICE.name, cluster.program(node)));
  const call = async <Q, R>(node: number, operation: Operation<Q, R>, request: Q) =>
    cluster.settled((await open(node)).perform(operation, request));
  const counts = async () => {
    await cluster.run(100);
    return [await call(1, COUNT, {}), await call(2, COUNT, {})];
  };

  beforeEach(async () => {
    const plugin = definePlugin({ name: 'waiters', version: '1.0.0', sdk: 1, service: SERVICE, create });
    cluster = new SimulatedCluster({ nodes: NODES, plugins: () => [plugin] });
    // The simulator would fail the run at the first exception.
    const observer = cluster['observer'];
    const problem = observer.problem.bind(observer);
    observer.problem = (property, cause) => void (/a bug in|call stack/.test(cause) || problem(property, cause));
    cluster.start();
    await cluster.formed(...NODES);
    waiters = [await open(1), await open(2)];
    for (const waiter of waiters) await cluster.settled(waiter.perform(WAIT, {}));
  });
  afterEach(() => cluster.close());

  it('leaves equal states if each node fails to encode another of its notices', async () => {
    await call(1, WAKE_ALL, {}).catch(() => undefined);
    expect(await counts()).to.deep.equal([0, 0]);
    for (const waiter of waiters) await rejects(cluster.settled(waiter.perform(COUNT, {})), /ERR_LIBRARY/);
  });

  it('fails only the call whose reply cannot be encoded', async () => {
    await rejects(call(1, TAKE, {}), /ERR_FAILED_OPERATION.*a bug in a codec/);
    expect(await counts()).to.deep.equal([1, 1]);
  });

  it('is isolated by a stack overflow, whose depth differs between nodes', async () => {
    await rejects(call(1, RECURSE, {}), /ERR_LIBRARY/);
  });

  it('answers the call if it cannot decode a nested message', async () => {
    await rejects(call(1, UNWRAP, '{'), /ERR_INVALID_PARAM/);
    expect(await counts()).to.deep.equal([2, 2]);
  });
});
