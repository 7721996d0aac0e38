import {
  isPrivileged,
  listenForRequests,
  type ListenOptions,
  type ListeningSocket,
  type PluginContext,
} from 'chorale/sdk/engine';
import type { ConfiguredNode } from '../configuration/types.js';
import type { LocalNode } from '../node/local-node.js';
import { NodeOperations } from '../protocol.js';
import { runDirectoryOf } from '../node/other-fencers.js';
import type { OperationServer } from '../server.js';
import type { FenceUses } from '../uses.js';
import { Command, replyTo, requestIn, type Request } from './protocol.js';
import { findNode } from './view.js';

const MAX_LINE_LENGTH = 256;

/** Serves fence_tool and fence_node at fenced's two sockets, and fence_ack_manual at its FIFO. */
export class FencedTools {
  private fifo: { readonly path: string; readonly socket: ListeningSocket } | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly uses: Pick<FenceUses, 'machineState' | 'sockets'>,
    private readonly local: LocalNode,
    private readonly server: Pick<OperationServer, 'command'>,
  ) {}

  start(): void {
    const { context, local } = this;
    const prefix = context.settings['socket_prefix'] ?? 'fenced';
    // "fence_tool join" checks the lock, and it keeps the original fenced from starting.
    const lockFile = `${runDirectoryOf(context.settings)}/fenced.pid`;
    this.listen({ path: `@${prefix}_sock`, lockFile }, (request, uid) => void this.act(request, uid));
    this.listen({ path: `@${prefix}_query_sock` }, (request) =>
      replyTo(request, local.status, local.domain?.state.history ?? []),
    );
  }

  /** The FIFO exists only while fencing needs an operator: fence_ack_manual waits for it, and must not preempt the first attempt. */
  update(): void {
    const { context, local } = this;
    const isStuck = local.domain?.state.cases.some(
      ([nodeId, one]) => one.failures > 0 || local.executor.waitMsOf(nodeId, one) === Infinity,
    );
    const { overridePath = `${runDirectoryOf(context.settings)}/cluster/fenced_override` } = local.configuration;
    const path = context.quorum.quorate && isStuck === true ? overridePath : undefined;
    if (path === this.fifo?.path) return;
    this.fifo?.socket.close();
    this.fifo = path === undefined ? undefined : { path, socket: this.openFifo(path) };
  }

  /** Reports a failure of the lock, and goes on without it. */
  private listen(options: ListenOptions, answer: (request: Request, uid?: number) => Uint8Array | undefined): void {
    const socket = listenForRequests(this.uses.sockets, {
      ...options,
      identify: true,
      isPrivileged: (uid) => uid === 0,
      failed: (why) => {
        const { lockFile, ...unlocked } = options;
        const remedy = 'Further daemons of one host need their own run_dir and socket_prefix in the service section';
        const what = lockFile === undefined ? `connect at ${options.path}` : 'join';
        this.context.log.log('warning', `fence_tool cannot ${what}: ${why}. ${remedy}`);
        socket.close();
        if (lockFile !== undefined) this.listen(unlocked, answer);
      },
      parse: requestIn,
      serve: (request, peer) => peer.end(answer(request, peer.uid)),
    });
  }

  private act({ command, name }: Request, uid: number | undefined): void {
    const { context, local } = this;
    // An abstract socket has no file mode, and fenced lets every user declare a node fenced.
    if (!isPrivileged(uid, this.uses.machineState))
      return context.log.log('warning', `user ${uid} may not use fence_tool or fence_node: run them as root`);
    if (command === Command.JOIN) local.join();
    if (command === Command.LEAVE) local.leave();
    const node = command === Command.EXTERNAL ? this.nodeNamed(name, 'fence_node') : undefined;
    if (node !== undefined)
      this.server.command(NodeOperations.external, { ring: local.domain?.ring ?? '', node: node.nodeId });
  }

  private openFifo(path: string): ListeningSocket {
    const decoder = new TextDecoder();
    return this.uses.sockets.listen({ path, fifo: true }, (event) => {
      if (event.kind === 'failed')
        this.context.log.log('warning', `fence_ack_manual cannot be used: ${event.why}. Use "chorale fence ack"`);
      if (event.kind !== 'received') return;
      // A short write to a FIFO arrives whole.
      const names = decoder
        .decode(event.bytes)
        .split('\n')
        .map((line) => line.trim());
      for (const name of new Set(names)) if (name !== '') this.override(name);
    });
  }

  private override(name: string): void {
    const node = this.nodeNamed(name, 'fence_ack_manual');
    if (node === undefined) return;
    const one = this.local.domain?.state.records.get(node.nodeId)?.case;
    if (one !== undefined) this.server.command(NodeOperations.override, { node: node.nodeId, caseId: one.id });
    else this.context.log.log('warning', `fence_ack_manual is ignored: ${node.name} is not waiting to be fenced`);
  }

  private nodeNamed(given: string, tool: string): ConfiguredNode | undefined {
    const found = findNode(this.local.configuration.nodes, given);
    if (found !== undefined) return found;
    const quoted = JSON.stringify(given.slice(0, MAX_LINE_LENGTH));
    this.context.log.log('warning', `${tool} is ignored: ${quoted} is not the name of one node in the configuration`);
    return undefined;
  }
}
