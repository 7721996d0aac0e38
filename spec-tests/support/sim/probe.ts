import type { MessageView } from '../../../core/base/message-view.js';
import { definePlugin, type Plugin } from '../../../core/host/contract/plugin.js';
import { REQUEST_HEADER } from '../../../core/client/protocol/packet.js';
import type { ServiceEngine } from '../../../core/host/contract/service-engine.js';
import type { ServiceRing } from '../../../core/host/contract/service-ring.js';
import type { SyncParticipant } from '../../../core/host/sync/participant.js';
import type { Configuration, RingId } from '../../../core/base/ring.js';
import { Digest } from './digest.js';
import { decodeProbeMessage, encodeProbeMessage, PROBE_HEADER_BYTES } from './probe-message.js';
import type { Recorder } from './recorder.js';

/** The last of the ids for user-defined services. */
export const PROBE_SERVICE_ID = 63;
const APPLICATION = 0;
const STATE = 1;
/** Ring sequence as a float, count, digest in hexadecimal. */
const STATE_BYTES = 32;
/** The limit of messages that wait for room on the ring. Further ones are not sent. */
const MAX_BACKLOG = 2000;

/** A buffer for the message being sent, shared by all probes; the ring copies it. */
let written = new Uint8Array(4096);

/** The replicated state: the count and the digest of all ordinary messages delivered. */
interface State {
  readonly count: number;
  readonly digest: string;
}

/** Receives a probe's events. */
export interface ProbeListener {
  /** At a configuration event, or when services are synchronized: time for a burst. */
  changed(moment: 'transitional' | 'regular' | 'synchronized'): void;
}

/**
 * The service through which a simulated node observes the ring. It sends the workload and records every delivery. Like a real service,
 * it replicates a state and synchronizes it after each membership change.
 */
export class Probe implements ServiceEngine {
  readonly name = 'probe';
  readonly id = PROBE_SERVICE_ID;
  readonly priority = 60;
  readonly version = 1;
  readonly messages = [
    (message: MessageView, sender: number) => this.messageDelivered(message, sender),
    (message: MessageView, sender: number) => this.stateDelivered(message, sender),
  ];
  readonly sync: SyncParticipant;
  private readonly backlog: { bytes: number; safe: boolean }[] = [];
  private waitingForRoom = false;
  /** The number of regular configurations of this process so far. */
  private configurations = 0;
  private ring = '';
  private delivered = 0;
  private readonly digest = new Digest();
  /** The state was synchronized among all members of the last regular configuration. */
  private agreed = false;
  private synchronizing:
    | { ring: string; seq: number; members: readonly number[]; states: Map<number, State> }
    | undefined;

  constructor(
    private readonly serviceRing: ServiceRing,
    private readonly recorder: Recorder,
    private readonly process: number,
    private readonly listener: ProbeListener,
  ) {
    this.sync = {
      id: PROBE_SERVICE_ID,
      name: this.name,
      syncInit: (_transitional, members, ringId) => this.syncInit(members, ringId),
      syncProcess: () => this.syncProcess(),
      syncActivate: () => this.syncActivate(),
      syncAbort: () => (this.synchronizing = undefined),
    };
  }

  /** Sends a message of at least PROBE_HEADER_BYTES as soon as the ring accepts it. Drops it if the backlog is full. */
  send(bytes: number, safe: boolean): void {
    if (this.backlog.length >= MAX_BACKLOG) return;
    this.backlog.push({ bytes, safe });
    this.pump();
  }

  /** Sends a message at once, even during synchronization; false if the ring does not accept it. */
  sendNow(bytes: number, safe: boolean): boolean {
    const stream = this.serviceRing.synchronizing ? 1 + this.configurations : 0;
    return this.multicast(APPLICATION, bytes, safe, stream);
  }

  /** The services are synchronized: sends the backlog. */
  synchronized(): void {
    this.listener.changed('synchronized');
    this.pump();
  }

  configurationChanged(configuration: Configuration): void {
    const { recorder, process } = this;
    if (configuration.kind === 'regular') {
      const ring = recorder.ringName(configuration.ringId);
      if (this.agreed) recorder.mark(process, `state from ring ${this.ring} into ${ring}`, this.text(this.state));
      this.ring = ring;
      this.agreed = false;
      this.configurations++;
    }
    recorder.installed(process, configuration);
    this.listener.changed(configuration.kind);
  }

  dump(): unknown {
    return { ring: this.ring, state: this.state, waiting: this.backlog.length };
  }

  private pump(): void {
    if (this.waitingForRoom) return;
    while (this.backlog.length > 0 && !this.serviceRing.synchronizing) {
      const { bytes, safe } = this.backlog[0]!;
      if (!this.multicast(APPLICATION, bytes, safe, 0)) {
        this.waitingForRoom = true;
        this.serviceRing.whenRoom(() => {
          this.waitingForRoom = false;
          this.pump();
        });
        return;
      }
      this.backlog.shift();
    }
  }

  private multicast(fn: number, bytes: number, safe: boolean, stream: number, body?: Uint8Array): boolean {
    const { recorder, process } = this;
    if (written.length < bytes) written = new Uint8Array(2 * bytes);
    const message = written.subarray(0, bytes);
    encodeProbeMessage(message, recorder.nextMessage, process, body);
    if (!this.serviceRing.multicast(fn, [message], safe ? 1 : 0)) return false;
    recorder.queued(process, safe, stream, bytes);
    return true;
  }

  private get state(): State {
    return { count: this.delivered, digest: this.digest.hex };
  }

  private messageDelivered(view: MessageView, from: number): void {
    const message = this.record(view, from, 0);
    if (message < 0 || this.recorder.messages[message]!.stream !== 0) return;
    this.digest.word(message);
    this.delivered++;
  }

  private record(view: MessageView, from: number, bodyBytes: number): number {
    const { recorder, process } = this;
    const found = decodeProbeMessage(view, REQUEST_HEADER, bodyBytes);
    const sent = found && recorder.messages[found.message];
    if (found === undefined || sent === undefined) {
      recorder.delivered(process, -1, from, `${view.length} bytes`);
      return -1;
    }
    const damage = sent.sender === found.process ? found.damage : `it says process ${found.process} sent it`;
    recorder.delivered(process, found.message, from, damage);
    return found.message;
  }

  // Synchronization: every member sends its state, and all adopt the longest.

  private syncInit(members: readonly number[], ringId: RingId): void {
    const ring = this.recorder.ringName(ringId);
    this.synchronizing = { ring, seq: ringId.seq, members, states: new Map() };
  }

  private syncProcess(): boolean {
    const body = new Uint8Array(STATE_BYTES);
    const view = new DataView(body.buffer);
    view.setFloat64(0, this.synchronizing!.seq, true);
    const { count, digest } = this.state;
    view.setUint32(8, count, true);
    for (let i = 0; i < digest.length; i++) body[12 + i] = digest.charCodeAt(i);
    return this.multicast(STATE, PROBE_HEADER_BYTES + STATE_BYTES, false, 1 + this.configurations, body);
  }

  private stateDelivered(view: MessageView, from: number): void {
    if (this.record(view, from, STATE_BYTES) < 0) return;
    const body = view.copy(REQUEST_HEADER + PROBE_HEADER_BYTES, STATE_BYTES);
    const fields = new DataView(body.buffer);
    // A state from an interrupted synchronization is obsolete.
    if (this.synchronizing === undefined || fields.getFloat64(0, true) !== this.synchronizing.seq) return;
    const digest = String.fromCharCode(...body.subarray(12, 28));
    this.synchronizing.states.set(from, { count: fields.getUint32(8, true), digest });
  }

  private syncActivate(): void {
    const { recorder, process } = this;
    const { ring, members, states } = this.synchronizing!;
    this.synchronizing = undefined;
    const missing = members.filter((member) => !states.has(member));
    if (missing.length > 0) {
      const node = recorder.processes[process]!.nodeId;
      recorder.problem(
        'synchronization is complete',
        `node ${node} was synchronized in ring ${ring} without the state of node ${missing.join(' ')}`,
      );
    }
    const told = members.map((member) => `${member}: ${states.has(member) ? this.text(states.get(member)!) : '-'}`);
    recorder.mark(process, `synchronization of ring ${ring}`, told.join(', '));
    const longest = [...states.values()].reduce((best, state) => (isLonger(state, best) ? state : best), this.state);
    this.delivered = longest.count;
    this.digest.resume(longest.digest);
    this.agreed = true;
  }

  private text({ count, digest }: State): string {
    return `${count} ${digest}`;
  }
}

function isLonger(a: State, b: State): boolean {
  return a.count > b.count || (a.count === b.count && a.digest > b.digest);
}

/** The probe as a plugin of a node; `make` creates the engine. */
export function probePlugin(make: (ring: ServiceRing) => Probe): Plugin {
  return definePlugin({
    name: 'probe',
    version: '1.0.0',
    sdk: 1,
    service: { id: PROBE_SERVICE_ID, name: 'probe' },
    create: ({ ring }) => make(ring),
  });
}
