import type { Stream, StreamAddress, StreamListener, Streams, StreamServer } from '../../base/streams.js';
import type { Scheduler } from './scheduler.js';

/** The TCP retransmission interval. */
const RETRANSMIT_MS = 200;

interface Listening extends StreamServer {
  readonly at: StreamAddress;
  readonly taken: (stream: Stream) => StreamListener | undefined;
}

/**
 * TCP between simulated hosts, identified by address. Data arrives in order, or waits while the path is cut. A process that dies
 * resets its connections; a host that dies sends nothing.
 */
export class VirtualStreams {
  private readonly servers = new Map<string, Listening>();
  private readonly ends = new Set<StreamEnd>();
  private readonly cuts = new Set<string>();
  private readonly dead = new Set<string>();
  private readonly rates = new Map<string, number>();
  /** The largest number of bytes ever queued in one connection. */
  mostUnsent = 0;

  constructor(
    readonly scheduler: Scheduler,
    readonly latencyMs = 0.2,
  ) {}

  /** The connections of a host's process. */
  of(host: string): Streams {
    return {
      connect: (to, listener) => this.connect(host, to, listener),
      listen: ({ port }, taken) => {
        const key = `${host}:${port}`;
        const server: Listening = {
          at: { host, port },
          taken,
          close: () => {
            if (this.servers.get(key) === server) this.servers.delete(key);
          },
        };
        this.servers.set(key, server);
        return server;
      },
    };
  }

  /** Blocks one direction between two hosts. */
  cut(from: string, to: string): void {
    this.cuts.add(`${from} ${to}`);
  }

  /** Unblocks that direction. This is a released name. */
  mend(from: string, to: string): void {
    this.cuts.delete(`${from} ${to}`);
  }

  /** Limits each connection to a host. */
  limitRate(to: string, bytesPerMs: number): void {
    this.rates.set(to, bytesPerMs);
  }

  /** Closes all of a host's connections and servers. With `silently` the host itself has died, and its peers are not notified. */
  crash(host: string, silently = false): void {
    for (const { at, close } of [...this.servers.values()]) if (at.host === host) close();
    for (const end of [...this.ends]) {
      if (end.host !== host) continue;
      if (silently) this.ends.delete(end);
      else end.reset();
    }
    if (silently) this.dead.add(host);
  }

  /** Restarts a host that has died. */
  revive(host: string): void {
    this.dead.delete(host);
  }

  /** @internal */
  passes(from: string, to: string): boolean {
    return !this.cuts.has(`${from} ${to}`) && !this.dead.has(from) && !this.dead.has(to);
  }

  /** @internal `then` runs on the other host as soon as something can pass. */
  send(from: string, to: string, isWanted: () => boolean, then: () => void, bytes = 0): void {
    const { scheduler } = this;
    const attempt = (): void => {
      if (!isWanted()) return;
      if (this.passes(from, to)) then();
      else scheduler.call(scheduler.now + RETRANSMIT_MS, attempt);
    };
    scheduler.call(scheduler.now + this.latencyMs + bytes / (this.rates.get(to) ?? Infinity), attempt);
  }

  /** @internal */
  tell(end: StreamEnd, callback: (listener: StreamListener) => void): void {
    const { listener } = end;
    if (listener !== undefined && this.ends.has(end)) callback(listener);
  }

  /** @internal */
  forget(end: StreamEnd): void {
    this.ends.delete(end);
  }

  /** @internal */
  isOpen(end: StreamEnd): boolean {
    return this.ends.has(end);
  }

  private connect(host: string, to: StreamAddress, listener: StreamListener): Stream {
    const near = new StreamEnd(this, host, to.host, listener);
    this.ends.add(near);
    const isWanted = (): boolean => this.ends.has(near);
    this.send(host, to.host, isWanted, () => {
      const server = this.servers.get(`${to.host}:${to.port}`);
      const far = new StreamEnd(this, to.host, host);
      if (server !== undefined) {
        this.ends.add(far);
        far.other = near;
        far.listener = server.taken(far);
        if (far.listener === undefined) far.close();
      }
      this.send(to.host, host, isWanted, () => {
        if (server === undefined) return near.ended('connect ECONNREFUSED');
        near.other = far;
        near.open();
        this.tell(near, (one) => one.opened?.());
      });
    });
    return near;
  }
}

/** One side of a connection. */
class StreamEnd implements Stream {
  other: StreamEnd | undefined;
  unsent = 0;
  /** The outgoing data, in order; the first entry is in flight. */
  private readonly leaving: (Uint8Array | 'end')[] = [];

  constructor(
    private readonly streams: VirtualStreams,
    readonly host: string,
    readonly address: string,
    public listener?: StreamListener,
  ) {}

  write(bytes: Uint8Array): void {
    if (!this.streams.isOpen(this)) return;
    this.unsent += bytes.length;
    this.streams.mostUnsent = Math.max(this.streams.mostUnsent, this.unsent);
    this.leave(bytes);
  }

  close(): void {
    if (!this.streams.isOpen(this)) return;
    this.streams.forget(this);
    this.leave('end');
  }

  /** The process has died: its kernel closes the connection. */
  reset(): void {
    this.leaving.length = 0;
    this.close();
  }

  /** Sends the data that was written before the connection opened. */
  open(): void {
    if (this.leaving.length > 0) this.sendFirst();
  }

  ended(why: string): void {
    this.streams.tell(this, (listener) => {
      this.streams.forget(this);
      listener.ended(why);
    });
    this.streams.forget(this);
  }

  private leave(what: Uint8Array | 'end'): void {
    this.leaving.push(what);
    if (this.leaving.length === 1 && this.other !== undefined) this.sendFirst();
  }

  private sendFirst(): void {
    const { streams, host, address, leaving } = this;
    const [first] = leaving;
    const isWanted = (): boolean => leaving[0] === first;
    const arrive = (): void => {
      leaving.shift();
      const other = this.other!;
      if (first === 'end') return other.ended('the other side closed the connection');
      this.unsent -= first!.length;
      if (streams.isOpen(other)) streams.tell(other, (listener) => listener.received(first!));
      else if (streams.isOpen(this)) return this.ended('read ECONNRESET');
      if (leaving.length > 0) this.sendFirst();
      else if (this.unsent === 0) streams.tell(this, (listener) => listener.drained?.());
    };
    streams.send(host, address, isWanted, arrive, first === 'end' ? 0 : first!.length);
  }
}
