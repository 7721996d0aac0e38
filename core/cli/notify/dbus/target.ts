import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../base/errors.js';
import type { ClusterEvent, Warn, Target } from '../events.js';
import { connectBus } from './bus.js';
import { signal, type Argument } from './message.js';

const NAME = 'org.corosync';
const PATH = '/org/corosync';
/** The limit of signals queued for the bus; beyond it the oldest are dropped. */
const MAX_QUEUED = 1000;
/** Unsent bytes on the socket above which signals are queued. */
const MAX_UNSENT_BYTES = 1024 * 1024;
const RETRY_MS = 1000;
const CLOSE_TIMEOUT_MS = 1000;

/** The signal that corosync-notifyd sends for an event. It sends link events under the name of the quorum signal. */
export function signalOf(event: ClusterEvent): readonly [member: string, values: readonly Argument[]] {
  const { localName, localId, state } = event;
  switch (event.kind) {
    case 'node':
      return ['NodeStateChange', [event.name, event.nodeId, event.address, state]];
    case 'quorum':
      return ['QuorumStateChange', [localName, localId, state]];
    case 'link':
      return ['QuorumStateChange', [localName, localId, event.nodeId, event.link, state]];
    case 'service':
      return ['ServiceEvent', [localName, localId, event.service, event.name, event.nodeId, state, event.cause ?? '']];
    case 'connection':
      return ['ConnectionStateChange', [localName, localId, event.program, state]];
  }
}

/** Sends signals on the system bus, and reconnects after the bus restarts. */
export class DbusTarget implements Target {
  private bus: Socket | undefined;
  private serial = 1;
  private readonly waiting: ClusterEvent[] = [];
  private closed = false;

  constructor(private readonly complain: Warn) {
    void this.keepConnected();
  }

  notify(event: ClusterEvent): void {
    if (this.waiting.push(event) > MAX_QUEUED) {
      this.waiting.shift();
      this.complain('a D-Bus signal is lost: the system bus is not accepting signals');
    }
    this.send();
  }

  async close(): Promise<void> {
    this.closed = true;
    const { bus } = this;
    if (bus === undefined) return;
    const ended = new Promise<void>((resolve) => bus.end(resolve));
    await Promise.race([ended, sleep(CLOSE_TIMEOUT_MS, undefined, { ref: false })]);
    bus.destroy();
  }

  private send(): void {
    const { bus } = this;
    if (bus === undefined) return;
    while (this.waiting.length > 0 && bus.writableLength < MAX_UNSENT_BYTES) {
      const [member, values] = signalOf(this.waiting.shift()!);
      // D-Bus forbids the serial 0.
      this.serial = (this.serial % 0xffff_ffff) + 1;
      bus.write(signal(this.serial, { path: PATH, name: NAME, member }, values));
    }
  }

  private async keepConnected(): Promise<void> {
    while (!this.closed) {
      try {
        // Incoming messages are ignored, but must be read.
        const bus = (this.bus = (await connectBus()).resume());
        bus.on('drain', () => this.send());
        this.send();
        if (!bus.closed) await new Promise((resolve) => bus.on('close', resolve));
      } catch (error) {
        this.complain(messageOf(error));
      }
      this.bus = undefined;
      await sleep(RETRY_MS, undefined, { ref: false });
    }
  }
}
