import { concat } from '../../base/bytes.js';
import { ClientConnection, type Wire } from '../../client/protocol/client-connection.js';
import type { Clock, Timer } from '../../base/clock.js';
import type { CsError } from '../../base/errors.js';
import type { ServiceConnection } from '../../client/protocol/service-connection.js';
import type { ClientChannel, ClientGate, ClientPort, Credentials } from '../contract/client-transport.js';
import { OrderedRequests, MulticastOrder, type Multicaster } from './multicast-order.js';

/** The number of queued requests at which back-pressure starts. */
const WIRE_MESSAGES = 64;

/** The connections to one node share it. */
const orders = new WeakMap<ClientGate, MulticastOrder>();

/**
 * Connects to a service of a node in the same process: for tests, the simulator and programs that embed a node. Requests and events
 * are dispatched from a timer, never inside a call from the application or an engine. Throws a CsError if the service does not accept
 * clients now.
 */
export function connectLocally(
  gate: ClientGate,
  service: string,
  credentials: Credentials,
  clock: Clock,
  isLeaving = (): boolean => false,
): ServiceConnection {
  return new LocalWire(gate, service, credentials, clock, isLeaving).connection;
}

class LocalWire implements Wire, ClientChannel, Multicaster {
  readonly connection: ClientConnection;
  private readonly session: ClientPort;
  private readonly order: MulticastOrder;
  private readonly ordered: OrderedRequests;
  /** Counts the requests that have left `requests`. */
  private handled = 0;
  private readonly turn: Timer;
  private readonly requests: Uint8Array[] = [];
  private readonly answers: { message: Uint8Array; isEvent: boolean }[] = [];
  private held = false;
  private full = false;
  /** The program has closed the connection before its last multicasts were handled. */
  private isExiting = false;
  private reason: CsError | undefined;

  constructor(
    gate: ClientGate,
    service: string,
    credentials: Credentials,
    clock: Clock,
    private readonly isLeaving: () => boolean,
  ) {
    this.turn = clock.timer(() => this.work());
    this.connection = new ClientConnection(service);
    this.order = orders.get(gate) ?? new MulticastOrder();
    orders.set(gate, this.order);
    this.session = gate.open(service, credentials, this);
    this.ordered = new OrderedRequests(this.order, this.session, () => {
      this.held = false;
      this.turn.start(0);
    });
    if (this.session.hasBulk === true) this.order.add(this.session.pid, this);
    this.connection.attach(this);
  }

  write(message: Uint8Array): boolean {
    this.requests.push(new Uint8Array(message));
    this.full = this.requests.length >= WIRE_MESSAGES;
    if (!this.held) this.turn.start(0);
    return !this.full;
  }

  close(): void {
    this.isExiting = this.requests.length > 0 && this.session.hasBulk === true && this.reason === undefined;
    this.answers.length = 0;
    if (this.isExiting) return this.turn.start(0);
    this.finish();
  }

  mark(): number | undefined {
    return this.requests.length > 0 ? this.handled + this.requests.length : undefined;
  }

  hasPassed(mark: number): boolean {
    return this.handled >= mark || this.requests.length === 0;
  }

  respond(parts: readonly Uint8Array[]): void {
    this.queue(parts, false);
  }

  event(parts: readonly Uint8Array[]): void {
    this.queue(parts, true);
  }

  resume(): void {
    this.held = false;
    this.ordered.resume();
    this.offer();
  }

  end(reason: CsError): void {
    this.reason = reason;
    // A leaving node may stop its timers first, and the client would keep locks that other nodes have taken over.
    if (this.isLeaving()) void Promise.resolve().then(() => this.work());
    else this.turn.start(0);
  }

  private finish(): void {
    this.turn.stop();
    this.requests.length = 0;
    this.ordered.close();
    this.order.delete(this.session.pid, this);
    this.session.close();
  }

  private queue(parts: readonly Uint8Array[], isEvent: boolean): void {
    if (this.isExiting) return;
    this.answers.push({ message: concat(parts), isEvent });
    this.turn.start(0);
  }

  private work(): void {
    if (this.isExiting) this.session.exiting?.();
    if (!this.held) this.offer();
    for (const { message, isEvent } of this.answers.splice(0)) {
      if (isEvent) this.connection.occurred(message);
      else this.connection.responded(message);
    }
    if (this.reason === undefined) return;
    if (this.isExiting) this.finish();
    else this.connection.ended(this.reason);
  }

  private offer(): void {
    let done = 0;
    this.ordered.submit();
    for (const bytes of this.requests) {
      const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      this.held = !this.ordered.request(bytes, data, 0, bytes.length);
      if (this.held) break;
      done++;
    }
    this.requests.splice(0, done);
    this.handled += done;
    if (this.session.hasBulk === true) this.order.advanced(this.session.pid);
    if (this.isExiting && this.requests.length === 0) return this.finish();
    if (this.full && this.requests.length < WIRE_MESSAGES) {
      this.full = false;
      this.connection.drained();
    }
  }
}
