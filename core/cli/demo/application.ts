import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { listenIpc, type IpcPeer, type IpcServer } from '../../daemon/ipc/standalone/index.js';
import { configFile, instanceOf, type LoopbackLayout } from '../../platform/loopback-layout.js';

const EXAMPLES = new URL(
  import.meta.url.endsWith('.ts') ? '../../../dist/examples/' : '../../../examples/',
  import.meta.url,
);
const exampleFile = (name: string): string => fileURLToPath(new URL(name, EXAMPLES));

/** A report of examples/demo/main.ts. */
type Progress = { readonly daemon: string } & (
  | { readonly kind: 'standby' }
  | { readonly kind: 'active'; readonly ticket: number }
  | { readonly kind: 'issued'; readonly ticket: number; readonly counted: number }
);

/** The application of the demo: it configures the nodes for it, follows its components, and checks their tickets. */
export class DemoApplication {
  /** The first repeated ticket. That is expected only after all nodes were down, because a checkpoint is in memory. */
  fault: string | undefined;
  private readonly roles: Partial<Record<'holder' | 'standby', { node: number; peer: IpcPeer } | undefined>> = {};
  private readonly issued = new Set<number>();
  private last = { ticket: 0, counted: 0 };
  private server: IpcServer | undefined;

  constructor(
    private readonly layout: LoopbackLayout,
    private readonly tell: (text: string) => void,
  ) {}

  /** The node whose component has the lock, and has issued a ticket with it. */
  get holder(): number | undefined {
    return this.roles.holder?.node;
  }

  get isRedundant(): boolean {
    return this.holder !== undefined && this.roles.standby !== undefined;
  }

  get summary(): string {
    const { holder, last } = this;
    const lock = holder === undefined ? 'nobody holds the lock' : `node ${holder} holds the lock`;
    return `${lock}, checkpoint at ticket ${last.ticket}, plugin has counted ${last.counted}`;
  }

  /** Call it before the nodes start. */
  async install(): Promise<void> {
    const { directory, nodeIds } = this.layout;
    const socket = join(directory, 'demo.sock');
    const component = {
      category: 'sa_aware',
      recovery: 'component_failover',
      instantiateTimeout: 60_000,
      instantiate: [process.execPath, exampleFile('demo/main.js')],
      environment: { DEMO_SOCKET: socket },
    };
    const tickets = { nodes: nodeIds.toReversed().map(instanceOf), components: { issuer: component } };
    await writeFile(join(directory, 'amf.json'), JSON.stringify({ applications: { tickets } }));
    const services = [
      exampleFile('counter/index.js'),
      'chorale/lck',
      'chorale/ckpt',
      'chorale/amf\n  config: amf.json',
    ];
    const sections = [
      'quorum {\n  provider: corosync_votequorum\n}\n',
      ...services.map((name) => `service {\n  name: ${name}\n}\n`),
    ];
    for (const node of nodeIds) await appendFile(configFile(this.layout, node), sections.join(''));
    this.server = listenIpc(socket, {
      onRequest: (request, peer) => {
        this.follow(JSON.parse(request.toString()) as Progress, peer);
        return '';
      },
      onDisconnect: (peer) => this.forget(peer),
      log: this.tell,
    });
    this.tell("they load a user's plugin (examples/counter), and LCK, CKPT and AMF");
  }

  close(): void {
    this.server?.close();
  }

  private forget(peer: IpcPeer): void {
    for (const role of ['holder', 'standby'] as const)
      if (this.roles[role]?.peer === peer) this.roles[role] = undefined;
  }

  private follow(progress: Progress, peer: IpcPeer): void {
    const node = this.layout.nodeIds.find((id) => progress.daemon.endsWith(`${instanceOf(id)}.sock`))!;
    this.forget(peer);
    if (progress.kind === 'standby') {
      this.roles.standby = { node, peer };
      this.tell(`AMF makes node ${node} the standby`);
    } else if (progress.kind === 'active') {
      this.tell(`AMF makes node ${node} active, and it takes the SA Forum lock`);
      if (progress.ticket > 0) this.tell(`node ${node} goes on from the checkpoint, after ticket ${progress.ticket}`);
    } else {
      if (this.issued.has(progress.ticket)) this.fault ??= `node ${node} has issued ticket ${progress.ticket} again`;
      this.issued.add(progress.ticket);
      this.roles.holder = { node, peer };
      this.last = progress;
    }
  }
}
