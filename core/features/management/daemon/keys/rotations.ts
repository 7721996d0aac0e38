import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { messageOf } from '../../../../base/errors.js';
import { rethrowViolation } from '../../../../base/invariant.js';
import { withName } from '../../../../base/node-list.js';
import { failureDetectorOptionsOf } from '../../../../daemon/node-options.js';
import type { NetworkPart } from '../../../../daemon/parts/network.js';
import type { PartContext } from '../../../../daemon/parts/part.js';
import { canonicalAddress } from '../../../../totem/net/failure-detector/options.js';
import type { RotationReply, RotationRequest } from '../../../../client/protocol/management.js';
import { KeyCoordinator, type KeyHolder, type KeyOrder, type KeyState } from '../../keys/coordinator.js';
import { acceptChannel, openChannel, tokenOf, type Call, type Channel } from './channel.js';
import { LocalKey } from './local-key.js';

const KEY_BYTES = 256;
/** A further connection displaces the oldest. */
const MAX_CONNECTIONS = 16;

interface Request {
  readonly satellites: boolean;
  /** The coordinator's nodelist. */
  readonly nodeIds: readonly number[];
  readonly order?: KeyOrder | undefined;
}

/** Empty if the key is the satellites', and the node serves none. */
interface Answer {
  readonly state?: KeyState;
  readonly problem?: string;
}

/** Runs `chorale key rotate` for the operator of this node, and takes part in the rotations of other nodes. */
export class Rotations {
  private readonly connections = new Set<Socket>();
  /** The connection of the one coordinator whose orders count. */
  private coordinator: { readonly readable: boolean } | undefined;
  /** An order can outlast its connection. */
  private queue: Promise<Answer> = Promise.resolve({});

  constructor(
    private readonly daemon: PartContext,
    private readonly network: NetworkPart,
    private readonly filesChanged: () => Promise<void>,
  ) {}

  get isRunning(): boolean {
    return this.coordinator?.readable === true;
  }

  accept(socket: Socket): void {
    const { connections } = this;
    const from = canonicalAddress(socket.remoteAddress ?? '');
    const { peers } = failureDetectorOptionsOf(this.daemon.config);
    const peer = peers.find(({ addresses }) => addresses.some((one) => one && canonicalAddress(one) === from));
    if (peer === undefined || socket.destroyed) return void socket.destroy();
    if (connections.size >= MAX_CONNECTIONS) [...connections][0]!.destroy();
    connections.add(socket.on('close', () => connections.delete(socket)));
    acceptChannel(socket, this.tokens(), (secure) => this.serve(secure, peer.nodeId));
  }

  async run({ action, satellites }: RotationRequest): Promise<RotationReply> {
    const local = new LocalKey(this.daemon, this.network, satellites);
    const nodeIds = this.listed();
    const channels = await Promise.allSettled(nodeIds.map((nodeId) => this.open(nodeId)));
    try {
      const nodes: KeyHolder[] = [];
      const absent = new Map<number, string>();
      // In ascending order, so that one of two coordinators gets all nodes.
      for (const [at, channel] of channels.entries()) {
        const nodeId = nodeIds[at]!;
        if (channel.status === 'rejected') absent.set(nodeId, `node ${nodeId} ${messageOf(channel.reason)}`);
        else nodes.push(...(await holderOf(nodeId, channel.value.call, { satellites, nodeIds })));
      }
      const coordinator = new KeyCoordinator({
        nodes,
        absent,
        own: nodes.find(({ nodeId }) => nodeId === this.daemon.config.localNode.nodeId)!,
        findKey: (id) => local.find(id),
        newKey: () => randomBytes(KEY_BYTES).toString('base64'),
      });
      if (satellites) return { ...(await coordinator[`${action}ForSatellites`]()), file: local.file.path };
      return await (action === 'cancel' ? coordinator.cancel() : coordinator.rotate());
    } finally {
      for (const channel of channels) if (channel.status === 'fulfilled') await channel.value.close();
    }
  }

  /** Tries each link in turn. */
  private async open(nodeId: number): Promise<Channel> {
    const { links, peers } = failureDetectorOptionsOf(this.daemon.config);
    const peer = peers.find((one) => one.nodeId === nodeId);
    if (peer === undefined) {
      const own = { readable: true };
      return { call: this.serve(own, nodeId), close: async () => (own.readable = false) };
    }
    const problems = new Set<string>();
    for (const [at, address] of peer.addresses.entries()) {
      try {
        if (address !== undefined) return await openChannel(links[at]!, address, this.tokens());
      } catch (error) {
        problems.add(messageOf(error));
      }
    }
    throw new Error([...problems].join('; it '));
  }

  private serve(connection: { readonly readable: boolean }, nodeId: number): Call {
    const answer = async ({ satellites, nodeIds, order }: Request): Promise<Answer> => {
      if (!this.isRunning) this.coordinator = connection;
      if (this.coordinator !== connection) throw new Error('another key rotation is running: wait for its end');
      if (order?.kind !== 'clean') this.checkNodes(nodeIds);
      if (satellites && this.daemon.config.satellites === undefined) return {};
      const local = new LocalKey(this.daemon, this.network, satellites);
      if (order !== undefined) await local.order(order).finally(this.filesChanged);
      if (order?.kind === 'stage')
        this.daemon.log.log(
          'notice',
          `Key rotation: node ${withName(nodeId, this.daemon.log)} has sent ${local.file.next}`,
        );
      return { state: await local.state() };
    };
    const failed = (error: unknown): Answer => {
      rethrowViolation(error);
      return { problem: messageOf(error) };
    };
    return (request) => (this.queue = this.queue.then(() => answer(request as Request)).catch(failed));
  }

  /** A node that the coordinator misses would be locked out, and one that has been removed must not get the key. */
  private checkNodes(nodeIds: readonly number[]): void {
    const unlisted = this.daemon.node.members.find((member) => !this.listed().includes(member));
    if (unlisted !== undefined)
      throw new Error(`node ${unlisted} is on the ring, but not in the nodelist: list or stop it`);
    if (`${nodeIds}` !== `${this.listed()}`)
      throw new Error('its nodelist differs or has changed: see "chorale node list"');
  }

  private listed(): number[] {
    const { nodes, localNode } = this.daemon.config;
    return [...new Set([localNode, ...nodes].map(({ nodeId }) => nodeId))].sort((a, b) => a - b);
  }

  private tokens() {
    return this.network.keys.leaseKeys.flatMap((key) => (key === null ? [] : tokenOf(key)));
  }
}

/** Empty if the node has no such key. */
async function holderOf(nodeId: number, call: Call, request: Request): Promise<KeyHolder[]> {
  const ask = async (order?: KeyOrder): Promise<KeyState | undefined> => {
    const { state, problem }: Answer = await call({ ...request, order });
    if (problem !== undefined) throw new Error(`node ${nodeId}: ${problem}`);
    return state;
  };
  const state = await ask();
  if (state === undefined) return [];
  const holder = {
    nodeId,
    state,
    order: async (order: KeyOrder): Promise<void> => void (holder.state = (await ask(order))!),
  };
  return [holder];
}
