import {
  AisHandle,
  AisLibrary,
  B_01_01,
  SaError,
  daemonBindings,
  type LibraryOptions,
  type Session,
} from 'chorale/sdk/library';
import { Operations, SERVICE, event } from './protocol.js';
import {
  fullNameOf,
  type Explanation,
  type ManagerEvent,
  type ManagerRequest,
  type ManagerStatus,
  type Preview,
  type RequestResult,
} from './types.js';

export type {
  Explanation,
  ManagerEvent,
  ManagerNodeState,
  ManagerNodeStatus,
  ManagerStatus,
  Preview,
  RequestResult,
  ResultCode,
  ServiceAction,
  ServiceChange,
  ServiceState,
  ServiceStatus,
} from './types.js';

export interface RequestOptions {
  /** For `enable`, `relocate` and `migrate`: a node's name or id. Default: the best node. */
  readonly node?: string | number | undefined;
  /** The caller, for the history. Default: "a program". */
  readonly by?: string | undefined;
  /** Receives the service's events until the request ends. */
  readonly progress?: ((event: ManagerEvent) => void) | undefined;
}

/** Connects to the resource manager of a local daemon. Rejects with ERR_NOT_SUPPORTED if the service is not loaded. */
export function openResourceManager(options: LibraryOptions = {}): Promise<ResourceManagerClient> {
  const description = {
    service: SERVICE.name,
    versions: [B_01_01],
    create: (session: Session<object>) => new ResourceManagerClient(session),
  };
  return new AisLibrary(description, daemonBindings(options)).initialize({}, B_01_01, { dispatch: 'automatic' });
}

/** Methods reject with an SaError. `request` and `preview` need root or the daemon's user. */
export class ResourceManagerClient extends AisHandle<object> {
  private readonly listeners = new Set<(event: ManagerEvent) => void>();

  constructor(session: Session<object>) {
    super(session);
    this.onNotice(event, ({ json }) => {
      for (const listener of this.listeners) this.queue(() => listener(JSON.parse(json) as ManagerEvent));
    });
  }

  /** The state and owner of each service, as `chorale rgmanager status --json` prints them. */
  async status(): Promise<ManagerStatus> {
    return JSON.parse((await this.call(Operations.status, {})).json) as ManagerStatus;
  }

  /** The last 500 events that this node has seen, oldest first. */
  async history(): Promise<ManagerEvent[]> {
    return JSON.parse((await this.call(Operations.history, {})).json) as ManagerEvent[];
  }

  /** Says why a service is where it is. */
  async explain(service: string): Promise<Explanation> {
    return JSON.parse((await this.call(Operations.explain, { text: service })).json) as Explanation;
  }

  /** Says what an update would do. `document` is a cluster.conf in the form of cmap's `cluster.document`. */
  async preview(document: string): Promise<Preview> {
    return JSON.parse((await this.call(Operations.preview, { text: document })).json) as Preview;
  }

  /** Calls `listener` for every later event, until the function returned is called. */
  async subscribe(listener: (event: ManagerEvent) => void): Promise<() => void> {
    this.listeners.add(listener);
    await this.call(Operations.follow, {});
    return () => void this.listeners.delete(listener);
  }

  /** Resolves when the request has been carried out or refused: see the result's `code`. `lock` and `unlock` take no service. */
  async request(
    action: ManagerRequest['action'],
    service = '',
    { node, by = 'a program', progress }: RequestOptions = {},
  ): Promise<RequestResult> {
    const nodeId = node === undefined ? 0 : await this.find(node);
    const name = fullNameOf(service);
    const end = progress && (await this.subscribe((one) => one.service?.name === name && progress(one)));
    try {
      const { json } = await this.call(Operations.request, { action, service, node: nodeId, by });
      return JSON.parse(json) as RequestResult;
    } finally {
      end?.();
    }
  }

  /** Ends the connection without waiting. */
  close(): void {
    this.finalize().catch(() => undefined);
  }

  private async find(node: string | number): Promise<number> {
    const { nodes } = await this.status();
    const found = nodes.find(({ name }) => name === node) ?? nodes.find(({ nodeId }) => `${nodeId}` === `${node}`);
    if (found !== undefined) return found.nodeId;
    throw new SaError('ERR_NOT_EXIST', `there is no node "${node}": give ${nodes.map(({ name }) => name).join(', ')}`);
  }
}
