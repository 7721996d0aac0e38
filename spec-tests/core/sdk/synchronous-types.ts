/** The compiler checks this file: each line behind a directive must be refused, and all others must compile. */
import {
  DurableEngine,
  LATER,
  Nothing,
  jsonCodec,
  local,
  ordered,
  type Client,
  type MessageReceiver,
  type Operation,
  type OrderedContext,
  type PluginContext,
  type PluginManifest,
  type RequestHandler,
  type ServiceEngine,
  type Steps,
  type SyncParticipant,
} from 'chorale/sdk';
import { broadcast, change, query, read, type LocalPart, type Part, type PartHost } from 'chorale/sdk/sessions';

interface Lease {
  host: number;
  kind: 'short' | 'long';
  notes?: string[];
}
const [untyped, lease] = [jsonCodec(), jsonCodec<Lease>()];
const [TYPED, UNTYPED, EMPTY] = [ordered(0, lease, lease), ordered(1, untyped, untyped), ordered(2, Nothing, Nothing)];
const [LOOK, COUNT] = [local(3, untyped, untyped), local(4, Nothing, jsonCodec<number>())];
const later = (): Promise<Lease> => Promise.resolve({ host: 1, kind: 'short' });

export abstract class Refused extends DurableEngine<Map<string, Lease>> {
  register(): void {
    // @ts-expect-error it is async
    this.serve(TYPED, async (request) => request);
    // @ts-expect-error it is async
    this.serve(UNTYPED, async (request) => request);
    // @ts-expect-error async, with a result of the type any
    this.serve(UNTYPED, async () => JSON.parse('1'));
    // @ts-expect-error it is async
    this.serve(EMPTY, async () => ({}));
    // @ts-expect-error it returns a promise
    this.serve(UNTYPED, later);
    // @ts-expect-error a promise in one case
    this.serve(UNTYPED, (request) => (request === 1 ? later() : 1));
    // @ts-expect-error it is async
    this.serveLocal(LOOK, async () => 1);
    // @ts-expect-error it is async
    this.serveRead(LOOK, async () => 1);
    // @ts-expect-error it is async
    this.serveVolatile(UNTYPED, async () => 1);
    // @ts-expect-error it is async
    this.serveInSteps(UNTYPED, async function* () {});
    // @ts-expect-error it is async
    this.serveInSteps(UNTYPED, function* () {}, later);
    // @ts-expect-error it is async
    ordered(5, lease, lease, { validate: async () => undefined });
    // @ts-expect-error a required field is missing
    this.serve(TYPED, () => ({ host: 1 }));
    // @ts-expect-error a field has another type
    this.serve(TYPED, () => ({ host: 'one', kind: 'short' }));
    // @ts-expect-error the operation is local
    this.serve(LOOK, () => 1);
  }
  // @ts-expect-error it is async
  protected override async expired() {}
  // @ts-expect-error it is async
  protected override async activated() {}
  // @ts-expect-error it is async
  protected async ownersGone() {}
  // @ts-expect-error it is async
  protected async load() {}
  // @ts-expect-error it is async
  protected override async stateReplaced() {}
  // @ts-expect-error it is async
  override async stop() {}
  // @ts-expect-error it is async
  override async clientConnected() {}
}

export abstract class Accepted extends DurableEngine<Map<string, Lease>> {
  register(wide: Readonly<Omit<Lease, 'notes'>> & { notes?: readonly string[] }): void {
    this.serve(TYPED, ({ host }) => ({ host, kind: 'long' }));
    this.serve(TYPED, () => wide);
    this.serve(TYPED, () => this.state.get('one'));
    this.serve(TYPED, () => LATER);
    this.serve(TYPED, (request) => (request.host > 0 ? request : LATER));
    this.serve<Lease, Lease>(TYPED, (request) => request);
    this.serve(UNTYPED, (request) => request);
    this.serve(UNTYPED, () => JSON.parse('1'));
    this.serve(UNTYPED, () => this.state.clear());
    this.serve(UNTYPED, () => [...this.state.values()]);
    this.serve(UNTYPED, () => ({ first: 1, then: 2 }));
    this.serve(EMPTY, () => ({}));
    this.serveLocal(COUNT, () => this.state.size);
    this.serveRead(LOOK, () => null);
    this.serveVolatile(UNTYPED, (_request, _to, node) => node);
    this.serveInSteps(
      TYPED,
      (request) => this.steps(request),
      (request) => (request.host > 0 ? request : undefined),
    );
    ordered(5, lease, lease, { validate: ({ host }) => host > 0 });
  }
  serveAny<Q, R>(operation: Operation<Q, R>, handle: (request: Q) => R): void {
    this.serve(operation, handle);
    this.serveLocal(operation, (request) => handle(request));
  }
  protected override serve<Q, R>(
    operation: Operation<Q, R>,
    handle: (request: Q, context: OrderedContext) => R | typeof LATER,
  ): void {
    super.serve(operation, handle);
  }
  protected abstract steps(request: Lease): Steps<Lease>;
  protected override expired(key: string) {
    return this.state.delete(key);
  }
  protected load(stage: Map<string, Lease>, record: Uint8Array) {
    return stage.set('one', lease.decode(record));
  }
  protected ownersGone(): void {}
  override stop(): void {
    return super.stop();
  }
  override clientConnected(client: Client) {
    super.clientConnected(client);
    return client.id;
  }
}

export function lowLevel(engine: ServiceEngine, sync: SyncParticipant, handle: RequestHandler, context: PluginContext) {
  const seen: unknown[] = [];
  const engines: ServiceEngine[] = [
    { ...engine, messages: [(_message, sender) => seen.push(sender)], start: () => seen.push(context) },
    { ...engine, requests: [(client, request): void => handle(client, request)] },
    // @ts-expect-error it is async
    { ...engine, messages: [async () => undefined] },
    // @ts-expect-error it is async
    { ...engine, requests: [async () => undefined] },
    // @ts-expect-error it is async
    { ...engine, start: async () => undefined },
    // @ts-expect-error it is async
    { ...engine, prepareStop: async (done) => done() },
    // @ts-expect-error it is async
    { ...engine, sync: { ...sync, syncActivate: async () => undefined } },
  ];
  // @ts-expect-error it is async
  const receive: MessageReceiver = async () => undefined;
  // @ts-expect-error it is async
  const create: PluginManifest['create'] = async () => engine;
  return [engines, receive, create];
}

export function parts(host: PartHost<Lease>, part: Part<Lease>): (Part<Lease> | LocalPart)[] {
  const CHANGE = change(8, untyped, untyped);
  host.serveChange(CHANGE, (request) => request);
  host.serveRead(read(9, untyped, lease), () => LATER);
  host.serveCommand(CHANGE, () => host.state.host++);
  // @ts-expect-error it is async
  host.serveChange(CHANGE, async () => 1);
  // @ts-expect-error it is async
  host.serveRead(read(9, untyped, untyped), async () => 1);
  // @ts-expect-error it is async
  host.serveQuery(query(10, untyped, untyped), async () => 1);
  // @ts-expect-error it is async
  host.serveCommand(CHANGE, async () => undefined);
  // @ts-expect-error it is async
  host.serveBroadcast(broadcast(11, untyped), async () => undefined);
  return [
    { ...part, load: (stage) => stage.host++, attached: () => host.state },
    // @ts-expect-error it is async
    { ...part, stop: async () => undefined },
  ];
}
