import type { Grant } from '../../base/grant.js';
import { silentLogger, type Logger, type LoggerOf } from '../../base/logger.js';
import type { Witness } from '../../base/witness.js';
import type { Peer } from '../../totem/net/transport.js';
import type { Configuration } from '../../base/ring.js';
import type { RingParameters } from '../../totem/srp/parameters.js';
import type { Capabilities } from '../../host/contract/capabilities.js';
import type { ChoraleNode } from '../node/node.js';
import type { LoadRequest } from '../../host/loading/plugin-instance.js';
import { fromJson, OUTPUTS, Tag } from './format.js';
import { isInput, RecordingError, type Recording } from './recording.js';
import { BadRecord } from './record-cursor.js';
import { ReplayClock, ReplayTransport, replayedLeases, replayedStore } from './replay-bindings.js';
import { LocalService } from '../../host/clients/local-service.js';
import { ReplayClients } from './replay-clients.js';
import { ReplayFeed, type Difference } from './replay-feed.js';
import { ReplayedNode } from './replayed-node.js';

/** Inputs replayed per event loop iteration. */
const INPUTS_PER_TURN = 4096;
const ignore: (nodeId: number) => void = () => undefined;

export interface ReplayBindings {
  readonly loggerOf: LoggerOf;
  /** The services that the recorded node started with, in the same order. */
  readonly plugins: readonly LoadRequest[];
  readonly capabilities?: Capabilities;
  /** Handlers that repeat the embedding program's commands, by name, given the recorded data. */
  readonly commands?: Readonly<Record<string, (data: unknown) => void | Promise<void>>>;
  readonly configured?: (configuration: Configuration) => void;
}

export interface ReplayOutcome {
  readonly inputs: number;
  /** The time of the last input, in microseconds from the start. */
  readonly timeUs: number;
  /** Number of output digests compared with the recording. */
  readonly compared: number;
  /** The first divergence from the recording, if any. */
  readonly difference?: Difference;
}

/**
 * Replays a recording on an ordinary node whose bindings answer from the recording. Construct it, create the plugins with its `clock`,
 * then call `begin` and `run`.
 */
export class Replay {
  private readonly feed: ReplayFeed;
  readonly clock: ReplayClock;
  private readonly transport: ReplayTransport;
  private reportExit = ignore;
  private made: ReplayedNode | undefined;
  private clients: ReplayClients | undefined;
  private commands: NonNullable<ReplayBindings['commands']> = {};
  private log: Logger = silentLogger;
  private inputs = 0;
  private compared = 0;

  /** @param verify compare digests, and stop at the first difference */
  constructor(
    private readonly recording: Recording,
    private readonly verify: boolean,
  ) {
    this.feed = new ReplayFeed(recording);
    this.clock = new ReplayClock(this.feed);
    this.transport = new ReplayTransport(this.feed, recording.header);
  }

  /** The wall clock time of the current input, in milliseconds since 1970. */
  get timeMs(): number {
    return this.recording.header.startedMs + this.feed.timeUs / 1000;
  }

  get node(): ChoraleNode {
    if (this.made === undefined) throw new Error('the replayed node does not exist before begin()');
    return this.made;
  }

  /** Creates the node. Throws a StartError if a plugin cannot be loaded. */
  begin(bindings: ReplayBindings): void {
    const { feed } = this;
    const { header } = this.recording;
    this.commands = bindings.commands ?? {};
    this.log = bindings.loggerOf('REPLAY');
    const witness: Witness = { open: (ended) => (this.reportExit = ended), close: () => (this.reportExit = ignore) };
    feed.depth++;
    const node = new ReplayedNode(
      {
        transport: this.transport,
        clock: this.clock,
        entropy: { below: (limit) => (feed.result(Tag.ENTROPY, 'takes a random number') ?? 0) % limit },
        store: replayedStore(feed),
        loggerOf: bindings.loggerOf,
        options: header.options,
        plugins: bindings.plugins,
        // Older versions had neither of these.
        witness: header.options.parameters?.hostTimeoutMs === undefined ? undefined : witness,
        leases: header.options.parameters?.detectsExits === undefined ? undefined : replayedLeases(feed),
        capabilities: bindings.capabilities ?? {},
      },
      () => this.out(),
    );
    feed.depth--;
    this.made = node;
    this.clients = new ReplayClients(node.hub, feed, header.outside, () => this.out());
    for (const name of header.outside) node.hub.register(new LocalService(name));
    node.onConfiguration((configuration) => {
      feed.digest.configured(configuration);
      bindings.configured?.(configuration);
      this.out();
    });
    node.onSynchronized(() => this.out());
  }

  /** Call this wherever the recorded node called `out`: it replays the inputs that arrived during that call. */
  out(): void {
    const { feed } = this;
    const { depth } = feed;
    if (!feed.calledBack()) return;
    feed.depth = 0;
    while (feed.difference === undefined && isInput(feed.cursor.peek())) void this.input();
    feed.depth = depth;
    if (feed.difference === undefined) feed.expect(Tag.OUT_END, 'is not called back any more');
  }

  /** Replays up to `untilUs` microseconds from the start. Throws a RecordingError. */
  async run(untilUs?: number): Promise<ReplayOutcome> {
    const turns = this.turns(untilUs);
    for (;;) {
      const turn = await turns.next();
      if (turn.done) return turn.value;
    }
  }

  /** Like `run`, but yields every few thousand inputs so that the caller can apply back-pressure. */
  async *turns(untilUs = Number.POSITIVE_INFINITY): AsyncGenerator<void, ReplayOutcome, void> {
    const { feed } = this;
    const { cursor } = feed;
    while (!cursor.done && feed.difference === undefined) {
      const next = cursor.peek();
      if (next === Tag.DIGEST) this.compare();
      else if (!isInput(next)) feed.expect(Tag.START, 'waits for its next input');
      else {
        const { at } = cursor;
        cursor.at++;
        const passed = cursor.number();
        cursor.at = at;
        if (feed.timeUs + passed > untilUs) break;
        const work = this.input();
        if (work !== undefined) await work;
        if (this.inputs % INPUTS_PER_TURN === 0) {
          await new Promise((resolve) => setImmediate(resolve));
          yield;
        }
      }
    }
    const { difference } = feed;
    const outcome = { inputs: this.inputs, timeUs: feed.timeUs, compared: this.compared };
    return difference === undefined ? outcome : { ...outcome, difference };
  }

  private input(): Promise<void> | undefined {
    const { feed } = this;
    const tag = feed.cursor.tag();
    feed.nowUs += feed.cursor.number();
    this.inputs++;
    feed.depth++;
    let work: void | Promise<void> = undefined;
    try {
      work = this.enter(tag);
    } catch (error) {
      this.refused(error);
    }
    if (work instanceof Promise)
      return work.catch((error: unknown) => this.refused(error)).then(() => void feed.depth--);
    feed.depth--;
    return undefined;
  }

  private enter(tag: number): void | Promise<void> {
    const { cursor } = this.feed;
    const node = this.made!;
    const clients = this.clients!;
    switch (tag) {
      case Tag.RECEIVE:
        return this.transport.arrive(cursor.number());
      case Tag.INTERFACE:
        return this.transport.interfaceChanged(cursor.number() === 1);
      case Tag.TIMER:
        return this.clock.expire(cursor.number());
      case Tag.OPEN:
      case Tag.OPEN_GRANTED:
        return clients.open(cursor.text(), {
          pid: cursor.number(),
          uid: cursor.number(),
          gid: cursor.number(),
          ...(tag === Tag.OPEN_GRANTED && { grant: fromJson(cursor.text()) as Grant }),
        });
      case Tag.REQUEST:
        return clients.request(cursor.number(), cursor.field());
      case Tag.REQUEST_AGAIN:
        return clients.request(cursor.number(), undefined);
      case Tag.BACKLOG: {
        const [port, state] = [clients.port(cursor.number()), cursor.number()];
        return port?.backlog?.(state);
      }
      case Tag.EXITING:
        return clients.port(cursor.number())?.exiting?.();
      case Tag.CLOSE:
        return clients.close(cursor.number());
      case Tag.ENDED:
        return this.reportExit(cursor.number());
      case Tag.DISTURBED:
        return this.feed.differ('inputs', 'the recording is of a version that probed hosts');
      case Tag.START:
        return node.start();
      case Tag.LEAVE:
        return void node.leave();
      case Tag.FAREWELL:
        return node.finishLeave();
      case Tag.CRASH:
        return node.crash();
      case Tag.REFORM:
        return node.reform();
      case Tag.RECONFIGURE: {
        const { peers, parameters } = fromJson(cursor.text()) as { peers: Peer[]; parameters: RingParameters };
        return node.reconfigure(peers, parameters);
      }
      default:
        return this.command(cursor.text(), cursor.text());
    }
  }

  /** The recorded node's caller got this error too, so the replay continues. */
  private refused(error: unknown): void {
    if (error instanceof BadRecord || error instanceof RecordingError) throw error;
    this.log.log(
      'error',
      `the call ended with: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
    );
  }

  private command(name: string, data: string): void | Promise<void> {
    const command = Object.hasOwn(this.commands, name) ? this.commands[name] : undefined;
    if (command === undefined) this.feed.differ('inputs', `the recorded command "${name}" is unknown`);
    else return command(fromJson(data));
  }

  private compare(): void {
    const { cursor, digest } = this.feed;
    cursor.at++;
    OUTPUTS.forEach((kind, position) => {
      const count = cursor.number();
      const hash = cursor.number();
      if (!this.verify || (count === digest.counts[position] && hash === digest.hashes[position]! >>> 0)) return;
      const here = digest.counts[position]!;
      const text =
        count === here ? `one of the latest of ${count} outputs differs` : `${here} here, ${count} in the recording`;
      this.feed.differ(kind, `${text}, at or shortly before this time`);
    });
    this.compared++;
  }
}
