import { rejects } from 'node:assert/strict';
import {
  DurableEngine,
  ReplicatedEngine,
  SaError,
  definePlugin,
  jsonCodec,
  local,
  ordered,
  requestMessage,
  turnsOf,
  type PluginContext,
} from 'chorale/sdk';
import { SessionClient, SessionEngine, broadcast, change, query, read } from 'chorale/sdk/sessions';
import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { openHandle } from '../features/satellites/user-plugins.js';

/* eslint-disable @typescript-eslint/no-explicit-any -- these plugins are in JavaScript, since the types refuse them */
type Create = (context: PluginContext) => any;

const service = { id: 60, name: 'stock' };
const json = jsonCodec();
const [ORDERED, LOCAL] = [ordered(0, json, json), local(0, json, json)];
const ASYNC = async (): Promise<void> => undefined;
/** Mocha fails the test if such a rejection is unhandled. */
const rejecting = (): Promise<never> => Promise.reject(new SaError('ERR_NOT_EXIST', 'too late'));
const STATE = { stage: () => [], snapshot: () => [], load: () => 0 };

const engineOf =
  (Base: any, members: object, serve: (engine: any) => void = () => undefined): Create =>
  (context) => {
    const engine = Object.assign(
      new Base(context, service, []),
      STATE,
      { ownersGone: () => 0, merge: () => [] },
      members,
    );
    serve(engine);
    return engine;
  };
const serving = (method: string, ...call: unknown[]): Create =>
  engineOf(DurableEngine, {}, (engine) => engine[method](...call));
const lowLevel =
  (members: object): Create =>
  () => ({ ...service, priority: 1, version: 0, messages: [], ...members });
const syncWith = (hooks: object): Create =>
  lowLevel({
    sync: { ...service, syncInit() {}, syncProcess: () => true, syncActivate() {}, syncAbort() {}, ...hooks },
  });
const withPart =
  (members: object, serve: (host: any) => void = () => undefined): Create =>
  (context) =>
    new SessionEngine(context, service, [(host) => (serve(host), { id: 1, ...STATE, ...members })]);

describe("a plugin's asynchronous handler or hook", () => {
  let cluster: SimulatedCluster;
  const start = async (create: Create): Promise<void> => {
    const plugin = definePlugin({ name: 'careless', version: '1.0.0', sdk: 1, service, create });
    cluster = new SimulatedCluster({ nodes: [1], plugins: () => [plugin], coreServices: true });
    cluster.start();
    await cluster.formed(1);
    await cluster.run(100);
  };
  const call =
    (operation = ORDERED) =>
    async () =>
      cluster.settled((await cluster.settled(openHandle(service.name, cluster.program(1)))).perform(operation, {}));
  const callPart = (operation: any) => async () => {
    const client = new SessionClient(service.name, cluster.program(1));
    await cluster.settled(client.open());
    await cluster.settled(client.call(operation, {}));
  };
  afterEach(() => cluster.close());

  const REFUSED: [what: string, create: Create][] = [
    ['the handler of operation 0', serving('serve', ORDERED, ASYNC)],
    ['the handler of operation 0', serving('serve', ORDERED, ASYNC.bind(null))],
    ['the handler of operation 0', serving('serveLocal', LOCAL, ASYNC)],
    ['the handler of operation 0', serving('serveRead', LOCAL, ASYNC)],
    ['the handler of operation 0', serving('serveVolatile', ORDERED, ASYNC)],
    ['the handler of operation 0', serving('serveInSteps', ORDERED, async function* () {})],
    ['the handler of operation 0', serving('serveInSteps', ORDERED, function* () {}, ASYNC)],
    ['the hook validate of operation 0', serving('serve', { ...ORDERED, validate: ASYNC }, () => 0)],
    ['the hook encode of a codec of operation 0', serving('serve', { ...ORDERED, reply: { encode: ASYNC } }, () => 0)],
    ...['expired', 'ownersGone', 'activated', 'load', 'merge', 'allow', 'stop'].map((hook): [string, Create] => [
      `the hook ${hook}`,
      engineOf(ReplicatedEngine, { [hook]: ASYNC }),
    ]),
    ['the hook snapshot', engineOf(DurableEngine, { async *snapshot() {} })],
    ['the hook stateReplaced', engineOf(DurableEngine, { stateReplaced: ASYNC })],
    ['message handler 0', lowLevel({ messages: [ASYNC] })],
    ['request handler 1', lowLevel({ requests: [undefined, ASYNC] })],
    ['the hook start', lowLevel({ start: ASYNC })],
    ['the hook syncProcess', syncWith({ syncProcess: ASYNC })],
    ['the hook attached of a part', withPart({ attached: ASYNC })],
    ['the handler of operation 8', withPart({}, (host) => host.serveChange(change(8, json, json), ASYNC))],
  ];

  it('is refused at the load, with the plugin, the function and the remedy', async () => {
    for (const [what, create] of REFUSED) {
      await rejects(start(create), new RegExp(`plugin careless 1.0.0 .*: ${what} is async, .*remove "async"`));
      cluster.close();
    }
  });

  it('does not include the methods that the node never calls', async () => {
    await start(lowLevel({ load: ASYNC, helper: ASYNC }));
  });

  const request = async (): Promise<void> => {
    cluster
      .node(1)
      .connect(service.name)
      .send(requestMessage(0, new Uint8Array(0)));
    await cluster.run(100);
  };
  const multicasting: Create = (context) =>
    lowLevel({ messages: [rejecting], requests: [() => context.ring.multicast(0, [])] })(context);
  const thenable = () => ({ then: (_: unknown, reject: (error: unknown) => void) => reject(new Error('too late')) });
  const [CHANGE, READ, QUERY] = [change(8, json, json), read(8, json, json), query(8, json, json)];
  const BROADCAST = broadcast(8, json);
  const RETURNED: Record<string, [create: Create, use?: () => Promise<unknown>]> = {
    'a logged handler': [serving('serve', ORDERED, rejecting), call()],
    'a handler with a thenable': [serving('serve', ORDERED, thenable), call()],
    'a handler in memory': [engineOf(ReplicatedEngine, {}, (engine) => engine.serve(ORDERED, rejecting)), call()],
    serveLocal: [serving('serveLocal', LOCAL, rejecting), call(LOCAL)],
    serveRead: [serving('serveRead', LOCAL, rejecting), call(LOCAL)],
    serveVolatile: [serving('serveVolatile', ORDERED, rejecting), call()],
    serveInSteps: [serving('serveInSteps', ORDERED, rejecting), call()],
    'the last step': [
      serving('serveInSteps', ORDERED, function* () {
        yield;
        return rejecting();
      }),
      call(),
    ],
    allow: [engineOf(DurableEngine, { allow: rejecting }, (engine) => engine.serve(ORDERED, () => 0)), call()],
    ownersGone: [engineOf(DurableEngine, { ownersGone: rejecting })],
    activated: [engineOf(ReplicatedEngine, { activated: rejecting })],
    start: [lowLevel({ start: rejecting })],
    configurationChanged: [lowLevel({ configurationChanged: rejecting })],
    syncProcess: [syncWith({ syncProcess: rejecting })],
    syncActivate: [syncWith({ syncActivate: rejecting })],
    'a message handler': [multicasting, request],
    'a request handler': [lowLevel({ requests: [rejecting] }), request],
    'a task': [
      (context) =>
        lowLevel({
          start: () =>
            turnsOf(context)
              .task(rejecting as any)
              .run(),
        })(context),
    ],
    'a queue': [
      (context) =>
        lowLevel({
          start: () =>
            turnsOf(context)
              .queue()
              .add((async function* () {})() as any),
        })(context),
    ],
    'a change': [withPart({}, (host) => host.serveChange(CHANGE, rejecting)), callPart(CHANGE)],
    'a read': [withPart({}, (host) => host.serveRead(READ, rejecting)), callPart(READ)],
    'a query': [withPart({}, (host) => host.serveQuery(QUERY, rejecting)), callPart(QUERY)],
    'a broadcast': [withPart({}, (host) => host.serveBroadcast(BROADCAST, rejecting)), callPart(BROADCAST)],
    'a hook of a part': [withPart({ attached: rejecting }), callPart(CHANGE)],
  };

  for (const [name, [create, use]] of Object.entries(RETURNED)) {
    it(`is an exception if only its result shows it: ${name}`, async () => {
      await rejects(start(create).then(use), /plugin careless 1\.0\.0.* returned (a promise|an async generator), but/);
    });
  }

  it('is refused if it creates the engine', async () => {
    await rejects(start(rejecting), /plugin careless returned a promise instead of an engine/);
  });

  it('names the plugin even if it throws a value without a text', async () => {
    const fail = (): never => {
      throw Object.create(null);
    };
    await rejects(start(lowLevel({ configurationChanged: fail })), /plugin careless .*a value that has no text/);
  });
});
