import type { ServiceConnection } from '../../client/protocol/service-connection.js';
import type { Peer } from '../../totem/net/transport.js';
import type { Configuration } from '../../base/ring.js';
import type { RingParameters } from '../../totem/srp/parameters.js';
import type { ClientGate, Credentials } from '../../host/contract/client-transport.js';
import { ClockScope } from '../../host/loading/clock-scope.js';
import { connectLocally } from '../../host/clients/local-connection.js';
import { ChoraleNode, type NodeBindings } from '../node/node.js';
import type { FlightRecorder } from './flight-recorder.js';
import { Tag, toJson } from './format.js';
import { recordingEntropy, recordingLeases, recordingStore } from './recording-bindings.js';
import { RecordingClients } from './recording-clients.js';
import { RecordingTransport } from './recording-transport.js';

/**
 * A node whose inputs are recorded, built from the same bindings as any other. Calls through its own methods and `clients` are
 * recorded; direct calls to `host` must be wrapped in the recorder's `command`.
 */
export class RecordedNode extends ChoraleNode {
  private readonly recording: RecordingClients;
  private readonly configurationListeners: ((configuration: Configuration) => void)[] = [];
  private readonly synchronizedListeners: (() => void)[] = [];
  /** The clock for in-process connections, which are not part of the node. */
  private readonly outside: ClockScope;

  constructor(
    bindings: NodeBindings,
    private readonly recorder: FlightRecorder,
  ) {
    super(recorded(bindings, recorder));
    this.recording = new RecordingClients(this.hub, recorder);
    this.outside = new ClockScope(bindings.clock);
    super.onConfiguration((configuration) => {
      recorder.digest.configured(configuration);
      recorder.out(() => this.configurationListeners.forEach((listener) => listener(configuration)));
    });
    super.onSynchronized(() => recorder.out(() => this.synchronizedListeners.forEach((listener) => listener())));
    recorder.end();
  }

  override start(): void {
    this.recorder.input(Tag.START, [], () => super.start());
  }

  override leave(): Promise<void> {
    return this.recorder.input(Tag.LEAVE, [], () => super.leave());
  }

  protected override farewell(): void {
    // Called from within `leave` if there was nothing to send, otherwise as a separate input.
    if (this.recorder.isInInput) this.recorder.out(() => this.lastStep());
    else this.lastStep();
  }

  override crash(): void {
    this.recorder.input(Tag.CRASH, [], () => super.crash());
    this.outside.close();
  }

  override reconfigure(peers: readonly Peer[], parameters: RingParameters): void {
    this.recorder.input(Tag.RECONFIGURE, [toJson({ peers, parameters })], () => super.reconfigure(peers, parameters));
  }

  override reform(): void {
    this.recorder.input(Tag.REFORM, [], () => super.reform());
  }

  override get clients(): ClientGate {
    return this.recording;
  }

  override connect(service: string, credentials: Credentials = { pid: 0, uid: 0, gid: 0 }): ServiceConnection {
    return connectLocally(this.recording, service, credentials, this.outside, () => this.state === 'left');
  }

  override onConfiguration(listener: (configuration: Configuration) => void): void {
    this.configurationListeners.push(listener);
  }

  override onSynchronized(listener: () => void): void {
    this.synchronizedListeners.push(listener);
  }

  override dump(): Record<string, unknown> {
    return { ...super.dump(), recorder: this.recorder.status };
  }

  private lastStep(): void {
    this.recorder.input(Tag.FAREWELL, [], () => super.farewell());
    this.outside.close();
  }
}

/** Wraps the bindings for recording. The recorder's `end` must be called once the node is constructed. */
function recorded(bindings: NodeBindings, recorder: FlightRecorder): NodeBindings {
  const { witness } = bindings;
  recorder.beginConstruction();
  return {
    ...bindings,
    transport: new RecordingTransport(bindings.transport, recorder),
    clock: recorder.clock,
    entropy: recordingEntropy(bindings.entropy, recorder),
    store: recordingStore(bindings.store, recorder),
    witness: witness && {
      open: (ended) => witness.open((nodeId) => recorder.input(Tag.ENDED, [nodeId], () => ended(nodeId))),
      close: () => witness.close(),
    },
    leases: bindings.leases && recordingLeases(bindings.leases, recorder),
  };
}
