import type { Clock, Timer } from '../base/clock.js';
import { messageOf } from '../base/errors.js';
import { rethrowViolation } from '../base/invariant.js';
import type { Logger } from '../base/logger.js';
import { canonicalAddress, familyOf, scopeOf, withoutZone } from './config/addresses.js';
import type { Environment } from './config/environment.js';
import { addressOn, namedAddresses, type LinkAddress, type NamedAddress } from './config/host-names.js';
import type { ClusterConfig } from './config/model.js';
import { isLocalAddress } from './config/node-addresses.js';

const CHECK_MS = 1000;
/** Two names with one address get it in turns, each long enough for a link to come up. */
const TURN_MS = 5000;

export interface NameWatchOptions {
  readonly clock: Clock;
  readonly host: Environment;
  readonly log: Logger;
  config(): ClusterConfig;
  isReachable(nodeId: number, link: number): boolean;
  /** Resolves to false if the node cannot change addresses at the moment. */
  change(addresses: readonly LinkAddress[]): Promise<boolean>;
}

/** Resolves the host names of unreachable nodes again, and then this node's own too. A complete ring asks no name server. */
export class NameWatch {
  private readonly timer: Timer;
  private named: readonly NamedAddress[] = [];
  /** By name: the time before which it is not looked up again. */
  private readonly notBefore = new Map<string, number>();
  /** By node: the time until which it keeps an address that it has taken from another. */
  private readonly keepsUntil = new Map<number, number>();
  private readonly problems = new Map<string, string>();

  constructor(private readonly options: NameWatchOptions) {
    this.timer = options.clock.timer(() => this.check());
  }

  /** Call it at the start, and after a reload. */
  configure(): void {
    this.named = namedAddresses(this.options.config());
    if (this.named.length > 0) this.timer.start(CHECK_MS);
    else this.timer.stop();
  }

  stop(): void {
    this.named = [];
    this.timer.stop();
  }

  private check(): void {
    this.timer.start(CHECK_MS, CHECK_MS / 4);
    const now = this.options.clock.now();
    for (const one of this.named) {
      if (now >= (this.notBefore.get(one.name) ?? 0) && this.isInDoubt(one)) void this.lookUp(one);
    }
  }

  private isInDoubt({ nodeId, link }: NamedAddress): boolean {
    const { nodes, localNode } = this.options.config();
    const others = nodes.filter((node) => node.nodeId !== localNode.nodeId);
    return others
      .filter((node) => nodeId === localNode.nodeId || node.nodeId === nodeId)
      .some((node) => addressOn(node, link) === undefined || !this.options.isReachable(node.nodeId, link));
  }

  private async lookUp(one: NamedAddress): Promise<void> {
    const { clock, host, log } = this.options;
    const { name, nodeId } = one;
    const from = clock.now();
    this.notBefore.set(name, Infinity);
    try {
      const found = (await host.resolve(name)).map(({ address }) => canonicalAddress(address));
      if (this.named.includes(one) && this.isInDoubt(one)) await this.follow(one, found);
      this.problems.delete(name);
    } catch (error) {
      rethrowViolation(error);
      const text = `Node ${nodeId} ("${name}") cannot use its new address: ${messageOf(error)}`;
      if (this.problems.get(name) !== text) log.log('warning', text);
      this.problems.set(name, text);
    }
    // Only four lookups run at a time, so one that hangs must leave turns to the others.
    this.notBefore.set(name, 2 * clock.now() - from);
  }

  /** A name without a usable address keeps its last one: the name server may have failed, and not the node. */
  private async follow({ nodeId, link, name }: NamedAddress, found: readonly string[]): Promise<void> {
    const { options } = this;
    const { nodes, localNode } = options.config();
    const own = addressOn(localNode, link)!;
    const holderOf = (address: string) => nodes.find((node) => addressOn(node, link) === address)?.nodeId;
    const usable = found.filter(
      (address) => isSameKind(address, own) && (nodeId !== localNode.nodeId || isLocalAddress(address, options.host)),
    );
    if (usable.some((address) => holderOf(address) === nodeId)) return;
    // Containers reuse addresses. Only a node that is down, and can be found again by its name, gives one up.
    const givesUp = (holder: number | undefined): boolean =>
      holder === undefined ||
      (holder !== localNode.nodeId &&
        options.clock.now() >= (this.keepsUntil.get(holder) ?? 0) &&
        this.named.some((other) => other.nodeId === holder && other.link === link && this.isInDoubt(other)));
    const address = usable.find((one) => givesUp(holderOf(one)));
    if (address === undefined) return;
    const holder = holderOf(address);
    if (holder !== undefined) this.keepsUntil.set(nodeId, options.clock.now() + TURN_MS);
    const changes = [...(holder === undefined ? [] : [{ nodeId: holder, link }]), { nodeId, link, address }];
    if (await options.change(changes))
      options.log.log('notice', `Node ${nodeId} ("${name}") has the address ${address} now`);
  }
}

function isSameKind(address: string, own: string): boolean {
  const scope = scopeOf(address);
  if (scope === 'unassignable' || (scope === 'loopback' && scopeOf(own) !== 'loopback')) return false;
  return familyOf(withoutZone(address)) === familyOf(withoutZone(own));
}
