import {
  AisHandle,
  AisLibrary,
  B_01_01,
  SaError,
  daemonBindings,
  type LibraryOptions,
  type Session,
} from 'chorale/sdk/library';
import type { Port } from './agents/plugs.js';
import type { PortStatus } from './agents/queries.js';
import { Operations, SERVICE, event } from './protocol.js';
import type { FenceEvent } from './domain/state.js';
import type { FenceNodeStatus, FenceStatus } from './status.js';

export type { FenceEvent, FenceNodeStatus, FenceStatus, Port, PortStatus };
export type { MethodEvidence, MethodStatus } from './evidence/verdict.js';

/** A node's name in the configuration, or its id. */
export type NodeName = string | number;

export interface RequestOptions {
  /** The caller, for the history. Default: "a program". */
  readonly by?: string;
}

export interface FenceOptions extends RequestOptions {
  /** The time of the node's failure. A fencing since then, or one from which the node has not returned, is not repeated. */
  readonly since?: Date;
}

/** Connects to the fence service of a local daemon. Rejects with ERR_NOT_SUPPORTED if the service is not loaded. */
export function openFence(options: LibraryOptions = {}): Promise<FenceClient> {
  const description = {
    service: SERVICE.name,
    versions: [B_01_01],
    create: (session: Session<object>) => new FenceClient(session),
  };
  return new AisLibrary(description, daemonBindings(options)).initialize({}, B_01_01, { dispatch: 'automatic' });
}

/** Methods reject with an SaError. All but `status`, `history` and `subscribe` need root or the daemon's user. */
export class FenceClient extends AisHandle<object> {
  private readonly listeners = new Set<(event: FenceEvent) => void>();

  constructor(session: Session<object>) {
    super(session);
    this.onNotice(event, ({ json }) => {
      for (const listener of this.listeners) this.queue(() => listener(JSON.parse(json) as FenceEvent));
    });
  }

  /** The state of each node and device, as `chorale fence status --json` prints it. */
  async status(): Promise<FenceStatus> {
    return JSON.parse((await this.call(Operations.status, {})).json) as FenceStatus;
  }

  /** The last 500 events, oldest first. */
  async history(): Promise<FenceEvent[]> {
    return JSON.parse((await this.call(Operations.history, {})).json) as FenceEvent[];
  }

  /** Calls `listener` for every later event, until the function returned is called. */
  async subscribe(listener: (event: FenceEvent) => void): Promise<() => void> {
    this.listeners.add(listener);
    await this.call(Operations.follow, {});
    return () => void this.listeners.delete(listener);
  }

  /** Resolves when the node is fenced. Rejects with the agents' errors if the next attempt fails. */
  async fence(node: NodeName, { by = 'a program', since }: FenceOptions = {}): Promise<void> {
    const { nodeId } = await this.find(node);
    await this.call(Operations.fence, { node: nodeId, by, ...(since && { sinceMs: since.getTime() }) });
  }

  /** Declares that a victim is off. If that is not true, two nodes will run its work. */
  async acknowledge(node: NodeName, { by = 'a program' }: RequestOptions = {}): Promise<void> {
    const { nodeId, isPresumed } = await this.find(node);
    // Only a victim can be acknowledged, so a request makes the node one again. The acknowledgement has the outcome.
    if (isPresumed) this.call(Operations.fence, { node: nodeId, by }).catch(() => undefined);
    await this.call(Operations.acknowledge, { node: nodeId, by });
  }

  /** Runs a node's unfence devices. Without a name it is this node, which then takes work again if it was fenced. */
  async unfence(node?: NodeName): Promise<void> {
    await this.call(Operations.unfence, { name: (await this.find(node)).name });
  }

  /** Asks each of a node's devices for the status of its port. It switches nothing. */
  async portStatus(node: NodeName): Promise<PortStatus[]> {
    const { json } = await this.call(Operations.check, { name: (await this.find(node)).name });
    return JSON.parse(json) as PortStatus[];
  }

  /** The ports of a device, with their aliases. */
  async ports(device: string): Promise<Port[]> {
    return JSON.parse((await this.call(Operations.ports, { name: device })).json) as Port[];
  }

  /** @internal Lets this node join the fence domain again. */
  async join(): Promise<void> {
    await this.call(Operations.join, {});
  }

  /** @internal Lets this node leave the fence domain. Rejects if it has work that would need its fencing. */
  async leave(): Promise<void> {
    await this.call(Operations.leave, {});
  }

  /** Ends the connection without waiting. */
  close(): void {
    this.finalize().catch(() => undefined);
  }

  private async find(node: NodeName | undefined): Promise<FenceNodeStatus> {
    const { nodes, nodeId: own } = await this.status();
    const wanted = `${node ?? own}`;
    const byName = typeof node === 'string' ? nodes.find(({ name }) => name === wanted) : undefined;
    const found = byName ?? nodes.find(({ nodeId }) => `${nodeId}` === wanted);
    if (found !== undefined) return found;
    throw new SaError(
      'ERR_NOT_EXIST',
      `there is no node "${wanted}": give ${nodes.map(({ name }) => name).join(', ')}`,
    );
  }
}
