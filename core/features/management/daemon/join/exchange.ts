import { isIP } from 'node:net';
import { messageOf } from '../../../../base/errors.js';
import type { Logger } from '../../../../base/logger.js';
import { isPlainName } from '../../../../daemon/config/managed.js';
import type { ClusterConfig } from '../../../../daemon/config/model.js';
import { Refusal, refusalOf } from '../../../../client/protocol/refusals.js';
import { codeOf, type Outcome, type Request } from '../../engine/contract.js';
import type { JoinerMessage, SponsorMessage } from '../../protocol/join-channel.js';
import { NodeState } from '../../engine/messages.proto.js';
import { summaryOf } from '../edits.js';
import { sharedFiles } from './shared-files.js';

/** The node through which a host joins. */
export interface Sponsor {
  running(): ClusterConfig;
  isMember(nodeId: number): boolean;
  request(request: Request): Promise<Outcome>;
  /** The configuration file. */
  text(): Promise<Buffer>;
  /** The cluster's key in base64, or undefined if the ring is not encrypted. Throws if the key file has another. */
  key(): string | undefined;
}

/** This node's addresses by link number; empty where there is no link. */
export function addressesOf({ localNode: { address, addresses = [address] } }: ClusterConfig): string[] {
  return Array.from(addresses, (one) => one ?? '');
}

/** The exchange with one host that has proved to have a token. */
export class JoinExchange {
  /** Resolves to the host's node id if it may have been listed. */
  private admission: Promise<number | undefined> | undefined;
  private acceptedAs: number | undefined;
  private hasEnded = false;

  /** @param spend uses the token up; false if it has expired or been revoked meanwhile */
  constructor(
    private readonly sponsor: Sponsor,
    private readonly log: Logger,
    private readonly peer: string,
    readonly send: (message: SponsorMessage) => unknown,
    private readonly spend: () => boolean,
  ) {
    const config = sponsor.running();
    send({ kind: 'offer', clusterName: config.totem.clusterName, addresses: addressesOf(config) });
  }

  received(message: Partial<JoinerMessage>): void {
    if (message.kind === 'request') this.admission ??= this.admit(message);
    else void this.end();
  }

  /** A node on the ring catches up without its command, so that a lost terminal does not cost the transfer. */
  closed(): void {
    if (this.acceptedAs === undefined || !this.sponsor.isMember(this.acceptedAs)) void this.end();
  }

  private async admit({ name, addresses }: { name?: unknown; addresses?: unknown }): Promise<number | undefined> {
    const { sponsor } = this;
    let nodeId: number | undefined;
    try {
      if (typeof name !== 'string' || !isPlainName(name)) throw new Error('the name of the node is not valid');
      const checked = this.checked(addresses);
      sponsor.key();
      const outcome = await sponsor.request({ kind: 'add', name, addresses: checked });
      if (outcome.kind !== 'refused') nodeId = outcome.nodeId;
      if (outcome.kind === 'refused') throw new Refusal(outcome.code, outcome.reason);
      if (outcome.kind === 'unconfirmed') throw new Error('a node failed while the nodelist was changed: try again');
      const files = await sharedFiles(sponsor.running());
      const [text, key] = [(await sponsor.text()).toString('base64'), sponsor.key()];
      if (this.hasEnded) return nodeId;
      if (!this.spend()) throw new Error('the token has expired or been revoked');
      this.log.log('notice', `${name} (${this.peer}) has used a join token, and gets the configuration and the key`);
      this.acceptedAs = nodeId;
      this.send({ kind: 'accepted', nodeId: outcome.nodeId, text, files, ...(key !== undefined && { key }) });
      return nodeId;
    } catch (error) {
      this.log.log('warning', `the join of ${this.peer} is refused: ${messageOf(error)}`);
      if (nodeId !== undefined) await sponsor.request({ kind: 'abandon', nodeId });
      this.send({ kind: 'refused', reason: messageOf(error), code: refusalOf(error) });
      return undefined;
    }
  }

  /** The addresses become lines of every node's file, so only numeric ones pass. */
  private checked(addresses: unknown): string[] {
    const own = addressesOf(this.sponsor.running());
    const fits = (address: unknown, link: number): boolean =>
      typeof address === 'string' && (own[link] ? isIP(address) === isIP(own[link]) : address === '');
    if (Array.isArray(addresses) && addresses.length === own.length && addresses.every(fits)) return addresses;
    throw new Error(
      `the host needs one address on each link, of the same family as ${own.filter(Boolean).join(' and ')}`,
    );
  }

  /** Removes the host from the nodelist again, unless it has got its vote. */
  private async end(): Promise<void> {
    if (this.hasEnded) return;
    this.hasEnded = true;
    const nodeId = await this.admission;
    const hasJoined = (): boolean =>
      summaryOf(this.sponsor.running()).nodes.some((node) => node.nodeId === nodeId && node.state === NodeState.ACTIVE);
    const outcome = nodeId === undefined ? undefined : await this.sponsor.request({ kind: 'abandon', nodeId });
    if (outcome === undefined || outcome.kind === 'applied' || hasJoined()) {
      this.send({ kind: 'cancelled', hasJoined: hasJoined() });
    } else this.send({ kind: 'refused', reason: outcome.reason, code: codeOf(outcome) });
  }
}
