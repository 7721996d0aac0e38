import type { CapabilityUser } from '../../host/contract/capabilities.js';

/** An external event for an engine. It is plain data, so that the flight recorder can write it. */
export interface OutsideEvent {
  readonly port: number;
  readonly event: unknown;
}

export interface EventPort<Event> {
  /** A recording gets `recorded` instead of an event that has secrets. */
  emit(event: Event, recorded?: Event): void;
  /** Later events are dropped. */
  close(): void;
}

/**
 * Entry points for external events. Ports are numbered in the order in which engines open them, so a replayed node, whose engines do
 * the same, delivers each recorded event to the right listener.
 */
export class EventPorts {
  private readonly listeners = new Map<number, (event: unknown) => void>();
  private readonly byUser = new WeakMap<CapabilityUser, Set<number>>();
  private opened = 0;

  /** `enter` records the event, if a recorder is active, and dispatches it. */
  constructor(private readonly enter: (event: OutsideEvent, dispatch: () => void) => void) {}

  open<Event>(user: CapabilityUser, what: string, listener: (event: Event) => void): EventPort<Event> {
    const port = ++this.opened;
    const ports = this.portsOf(user).add(port);
    this.listeners.set(port, (event) => user.run(what, () => listener(event as Event)));
    return {
      emit: (event, recorded = event) => {
        if (this.listeners.has(port)) this.enter({ port, event: recorded }, () => this.dispatch({ port, event }));
      },
      close: () => ports.delete(port) && this.listeners.delete(port),
    };
  }

  /** Opens a port for a single event. */
  once<Event>(user: CapabilityUser, what: string, listener: (event: Event) => void): EventPort<Event> {
    const port = this.open<Event>(user, what, (event) => {
      port.close();
      listener(event);
    });
    return port;
  }

  dispatch({ port, event }: OutsideEvent): void {
    this.listeners.get(port)?.(event);
  }

  /** An engine's ports end with it, because each listener keeps it in memory. */
  private portsOf(user: CapabilityUser): Set<number> {
    if (this.byUser.has(user)) return this.byUser.get(user)!;
    const ports = new Set<number>();
    this.byUser.set(user, ports);
    user.onEnd(() => ports.forEach((port) => this.listeners.delete(port)));
    return ports;
  }
}
