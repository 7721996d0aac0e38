import type { Worker } from 'node:worker_threads';
import { messageOf } from '../../../../base/errors.js';
import type { Logger } from '../../../../base/logger.js';
import type { ClusterConfig } from '../../../../daemon/config/model.js';
import { loadNative } from '../../../../platform/native.js';
import { atOrdinaryPriority } from '../../../../platform/ordinary-priority.js';
import { startThread } from '../../../../daemon/loader/start-entry.js';
import { formatToken, newToken, type JoinToken } from '../../protocol/join-channel.js';
import { MAX_TOKENS, type ManageReplies } from '../../../../client/protocol/management.js';
import type { ListenerOrder, ListenerReport } from './messages.js';
import { JoinExchange, addressesOf, type Sponsor } from './exchange.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './main.ts' : './main.js', import.meta.url);
const MEMORY = { maxOldGenerationSizeMb: 64, maxYoungGenerationSizeMb: 4 };

interface Invitation {
  readonly token: JoinToken;
  readonly expiry: NodeJS.Timeout;
  /** The connection that is using it. */
  connection: number | undefined;
}

/** The outstanding join tokens, which exist in memory only. The listener's thread runs while there is a token or a connection. */
export class Invitations {
  private readonly invitations = new Map<string, Invitation>();
  private readonly exchanges = new Map<number, JoinExchange>();
  /** Waiting for the thread's `listening` reports, in order. */
  private readonly listening: ((problem: string | undefined) => void)[] = [];
  private thread: Worker | undefined;

  constructor(
    private readonly sponsor: Sponsor,
    private readonly log: Logger,
  ) {}

  /** Resolves once the port is open. */
  async issue(count: number, lifetimeMs: number): Promise<ManageReplies['tokens']> {
    if (this.invitations.size + count > MAX_TOKENS) {
      throw new Error(`a node keeps at most ${MAX_TOKENS} tokens: withdraw them with "chorale node token --revoke"`);
    }
    const tokens = Array.from({ length: count }, newToken);
    for (const token of tokens) {
      const expiry = setTimeout(() => this.withdraw([token.identity]), lifetimeMs).unref();
      this.invitations.set(token.identity, { token, expiry, connection: undefined });
    }
    const config = this.sponsor.running();
    const { joinPort: port } = config.system;
    const problem = await this.update();
    if (problem !== undefined) {
      this.withdraw(tokens.map(({ identity }) => identity));
      throw new Error(`the join port cannot be opened: ${problem}. Free it, or set system.join_port and restart`);
    }
    this.log.log('notice', `join tokens issued: ${count}; TCP port ${port} is open for up to ${lifetimeMs / 1000} s`);
    return { tokens: tokens.map(formatToken), address: config.localNode.address, port };
  }

  /** Withdraws all tokens, and returns their number. */
  revoke(): number {
    const identities = [...this.invitations.keys()];
    this.withdraw(identities);
    return identities.length;
  }

  close(): void {
    for (const { expiry } of this.invitations.values()) clearTimeout(expiry);
    this.invitations.clear();
    this.exchanges.clear();
    void this.thread?.terminate();
    this.thread = undefined;
    for (const done of this.listening.splice(0)) done('its thread has ended');
  }

  private withdraw(identities: readonly string[]): void {
    for (const identity of identities) {
      clearTimeout(this.invitations.get(identity)?.expiry);
      this.invitations.delete(identity);
    }
    if (this.thread !== undefined) void this.update();
  }

  private update(): Promise<string | undefined> {
    const tokens = [...this.invitations.values()].map(({ token }) => token);
    this.order({ kind: 'tokens', tokens, addresses: addressesOf(this.sponsor.running()).filter(Boolean) });
    return new Promise((resolve) => this.listening.push(resolve));
  }

  private order(order: ListenerOrder): void {
    (this.thread ??= this.startThread(this.sponsor.running())).postMessage(order);
  }

  private startThread({ system }: ClusterConfig): Worker {
    const options = { workerData: system.joinPort, resourceLimits: MEMORY, name: 'join' };
    const thread = atOrdinaryPriority(loadNative(), () => startThread(MAIN, options));
    thread.on('message', (report: ListenerReport) => thread === this.thread && this.reported(report));
    thread.on('error', (error) => {
      this.log.log('error', `the join listener has failed, and its tokens are void: ${messageOf(error)}`);
      if (thread === this.thread) this.close();
    });
    return thread;
  }

  private reported(report: ListenerReport): void {
    if (report.kind === 'listening') this.listening.shift()?.(report.problem);
    else if (report.kind === 'opened') this.opened(report);
    else if (report.kind === 'message') this.exchanges.get(report.connection)?.received(report.message);
    else if (report.kind === 'closed') this.closed(report.connection);
    else
      this.log.log('warning', `${report.peer} tried to join without a valid token (${report.count} attempts so far)`);
    if (this.invitations.size + this.exchanges.size + this.listening.length === 0) this.close();
  }

  private opened({ connection, identity, peer }: ListenerReport & { kind: 'opened' }): void {
    const { thread } = this;
    const send: JoinExchange['send'] = (message) =>
      thread === this.thread && this.order({ kind: 'send', connection, message });
    const invitation = this.invitations.get(identity);
    if (invitation === undefined || invitation.connection !== undefined) {
      return void send({ kind: 'refused', reason: 'the token is in use by another host, or is no longer valid' });
    }
    invitation.connection = connection;
    const spend = (): boolean => {
      const isValid = this.invitations.has(identity);
      this.withdraw([identity]);
      return isValid;
    };
    this.exchanges.set(connection, new JoinExchange(this.sponsor, this.log, peer, send, spend));
  }

  /** A token that has not been exchanged for the key can be used again. */
  private closed(connection: number): void {
    this.exchanges.get(connection)?.closed();
    this.exchanges.delete(connection);
    for (const one of this.invitations.values()) if (one.connection === connection) one.connection = undefined;
  }
}
