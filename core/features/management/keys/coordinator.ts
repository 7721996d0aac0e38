import { messageOf } from '../../../base/errors.js';
import type { RotationReply } from '../../../client/protocol/management.js';

/** The ids of a node's keys. */
export interface KeyState {
  readonly installed: string;
  readonly staged?: string | undefined;
  /** The keys in the ring's memory, the one for sending first. */
  readonly loaded: readonly string[];
}

/** `key` is in base64. `await` ends when the node has retired all other keys. */
export type KeyOrder =
  | { readonly kind: 'stage'; readonly key: string }
  | { readonly kind: 'install' | 'await'; readonly id: string }
  | { readonly kind: 'clean' };

/** A node that no other rotation can change meanwhile. */
export interface KeyHolder {
  readonly nodeId: number;
  /** As of its last answer. */
  readonly state: KeyState;
  order(order: KeyOrder): Promise<void>;
}

export interface KeyCoordinatorOptions {
  /** In ascending order of their ids. */
  readonly nodes: readonly KeyHolder[];
  readonly own: KeyHolder;
  /** The listed nodes that cannot take part, each with the reason. */
  readonly absent: ReadonlyMap<number, string>;
  /** Searches this node's files. No node gives out a key on request. */
  findKey(id: string): Promise<string | undefined>;
  newKey(): string;
}

/** The steps of `chorale key rotate`. It keeps no state, so any node can resume. ../README.md describes the protocol. */
export class KeyCoordinator {
  constructor(private readonly options: KeyCoordinatorOptions) {}

  /** Always ends with a fresh key: a node that was removed since an interrupted rotation may have the key of that one. */
  async rotate(): Promise<RotationReply> {
    const { nodes, newKey } = this.options;
    this.requireAll();
    await this.restore();
    const id = await this.stage(nodes, newKey()).catch(async (error: unknown) => {
      await this.clean().catch(() => undefined);
      throw new Error(`${messageOf(error)}\nThe key is unchanged.`);
    });
    await this.install(nodes, id);
    return this.reply('rotated');
  }

  async cancel(): Promise<RotationReply> {
    const { nodes, own, absent } = this.options;
    const [inUse] = own.state.loaded;
    if (nodes.some(({ state }) => state.loaded[0] !== inUse))
      throw new Error('nodes already send with the new key: complete the rotation with "chorale key rotate"');
    const isInstalled = this.changedNodes().length > 0;
    const isStaged = nodes.some(({ state }) => state.staged !== undefined);
    // An absent node may have installed the key, unless the first node is known not to have.
    if (isInstalled || (isStaged && Math.min(...absent.keys()) < nodes[0]!.nodeId)) this.requireAll();
    if (!(await this.restore()))
      throw new Error('no file of this node has the key in use: run the command on another node');
    await this.clean();
    return this.reply(isInstalled || isStaged ? 'cancelled' : 'unchanged');
  }

  /** Keeps the key of an earlier attempt, because satellites may have keys that are derived from it. */
  async beginForSatellites(): Promise<RotationReply> {
    const { nodes, own, findKey, newKey } = this.options;
    this.requireAll();
    const holder = this.withStagedKey();
    const key = holder === undefined ? newKey() : await findKey(holder.state.staged!);
    if (key === undefined) throw new Error(`node ${holder!.nodeId} has the new key: repeat the command there`);
    return this.reply('staged', await this.stage([...new Set([own, ...nodes])], key));
  }

  async finishForSatellites(): Promise<RotationReply> {
    const { nodes } = this.options;
    this.requireAll();
    const id = this.withStagedKey()?.state.staged;
    const lacking = nodes.find(({ state }) => state.staged !== id && state.installed !== id);
    if (lacking) throw new Error(`node ${lacking.nodeId} lacks the new key: repeat the command without --finish`);
    try {
      if (id !== undefined) for (const node of nodes) await node.order({ kind: 'install', id });
      await this.clean();
    } catch (error) {
      throw unfinished(error);
    }
    return this.reply(id === undefined ? 'unchanged' : 'rotated');
  }

  async cancelForSatellites(): Promise<RotationReply> {
    this.requireAll();
    const id = this.withStagedKey()?.state.staged;
    if (this.options.nodes.some(({ state }) => state.installed === id))
      throw new Error('nodes have already dropped the old key: complete the rotation with --finish');
    await this.clean();
    return this.reply(id === undefined ? 'unchanged' : 'cancelled');
  }

  /** Returns all nodes to the key that this one sends with. False if that is needed, and no file here has the key. */
  private async restore(): Promise<boolean> {
    const changed = this.changedNodes().reverse();
    if (changed.length === 0) return true;
    const key = await this.options.findKey(this.options.own.state.loaded[0]!);
    if (key !== undefined) await this.install(changed, await this.stage(changed, key));
    return key !== undefined;
  }

  /** Resolves to the key's id. */
  private async stage(nodes: readonly KeyHolder[], key: string): Promise<string> {
    for (const node of nodes) await node.order({ kind: 'stage', key });
    const id = nodes[0]!.state.staged!;
    if (nodes.every(({ state }) => state.staged === id)) return id;
    throw new Error('the nodes differ in crypto_cipher or crypto_hash: see "chorale doctor"');
  }

  private async install([first, ...others]: readonly KeyHolder[], id: string): Promise<void> {
    try {
      // No other node installs the key unless the first has, which lets `cancel` tell that none has.
      await first!.order({ kind: 'install', id });
      await orderEach(others, { kind: 'install', id });
      await Promise.all(this.options.nodes.map((node) => node.order({ kind: 'await', id })));
      await this.clean();
    } catch (error) {
      throw unfinished(error);
    }
  }

  private clean(): Promise<void> {
    return orderEach(this.options.nodes, { kind: 'clean' });
  }

  private changedNodes(): KeyHolder[] {
    const [inUse] = this.options.own.state.loaded;
    return this.options.nodes.filter(({ state }) => [state.installed, ...state.loaded].some((id) => id !== inUse));
  }

  private withStagedKey(): KeyHolder | undefined {
    return this.options.nodes.find(({ state }) => state.staged !== undefined);
  }

  private requireAll(): void {
    const reasons = [...this.options.absent.values()];
    if (reasons.length > 0) throw new Error(`no node was changed, because all must take part:\n${reasons.join('\n')}`);
  }

  private reply(result: RotationReply['result'], keyId = this.options.own.state.installed): RotationReply {
    return { result, keyId, nodes: this.options.nodes.map(({ nodeId }) => nodeId) };
  }
}

function unfinished(cause: unknown): Error {
  const remedy = 'The rotation is unfinished. When all nodes are up, repeat the command.';
  return new Error(`${messageOf(cause)}\n${remedy}`, { cause });
}

/** Continues after a failure. One node at a time, since the daemons of one host may share a key file. */
async function orderEach(nodes: readonly KeyHolder[], order: KeyOrder): Promise<void> {
  const problems: string[] = [];
  for (const node of nodes) await node.order(order).catch((error: unknown) => problems.push(messageOf(error)));
  if (problems.length > 0) throw new Error(problems.join('\n'));
}
