import { CsError, CsErrorCode } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { printable } from '../../base/printable.js';
import { describeClient, logAdministrative } from '../../host/clients/request-rights.js';
import { RequestPostponed, type Client } from '../../host/contract/client-handling.js';
import { typeName } from './protocol.js';
import type { Refusals } from '../handlers.js';
import type { Icmap, KeyMap } from './icmap.js';
import { isLogged, mayWrite } from './rights.js';
import type { ChangeDone, KeyUpdate, SharedKeys } from './shared-keys.js';

const { ERR_ACCESS, ERR_INVALID_PARAM } = CsErrorCode;

/** Checks, logs and applies the changes that clients of cmap and of confdb make. */
export class ClientWrites {
  /** Handles changes of replicated keys. */
  shared: SharedKeys | undefined;

  constructor(
    private readonly icmap: Icmap,
    private readonly refusals: Refusals,
    private readonly log: Logger,
    private readonly daemonUid: () => number,
  ) {}

  /**
   * Calls `done` at once for a local key, and for a replicated one when all nodes have the change.
   * @param limit the maximum size of a local value
   */
  change(client: Client, update: KeyUpdate, done: ChangeDone, map: KeyMap = this.icmap, limit?: number): void {
    const { key } = update;
    if (!this.permits(client, key, map)) return done(ERR_ACCESS);
    if (update.kind === 'set' && map === this.icmap && !this.hasRightType(update, client))
      return done(ERR_INVALID_PARAM);
    if (isLogged(key)) this.logCall(client, `${update.kind} ${key}`);
    if (map === this.icmap && this.shared?.owns(key) === true) this.shared.change(update, done);
    else if (update.kind === 'set') done(map.set(key, update, limit));
    else if (update.kind === 'delete') done(map.delete(key));
    else done(map.adjust(key, update.step), map.get(key));
  }

  /** Postpones a read of a replicated key or prefix while this node lacks writes that the client may know of. */
  awaitShared(key: string): void {
    const room = this.shared?.readRoom;
    if (room === undefined || !this.shared!.owns(key)) return;
    if (!room.isOutOfReach) throw new RequestPostponed(room);
    throw new CsError('ERR_TRY_AGAIN', 'this node lacks a change of the map, and cannot fetch it; see chorale status');
  }

  /** Also refuses the read of a key that only seems not to exist. */
  awaitShown(key: string): void {
    this.awaitShared(key);
    if (this.shared?.isHidden === true && this.shared.owns(key))
      throw new CsError('ERR_TRY_AGAIN', "this node does not have the cluster's keys yet; see chorale status");
  }

  /** Whether the replicated keys are hidden, and this node has keys of its own under the prefix. */
  showsOnlyLocal(prefix: string): boolean {
    const { shared } = this;
    return shared?.isHidden === true && [...this.icmap.keys(prefix)].some((key) => !shared.owns(key));
  }

  permits(client: Client, key: string, map: KeyMap = this.icmap): boolean {
    if (map.isReadOnly(key)) return false;
    if (mayWrite(client, key, this.daemonUid)) return true;
    this.refusals.note(`${describeClient(client)} may not change ${printable(key)}`);
    return false;
  }

  /** Whether the client is root or the daemon's user, who can read the configuration file. */
  isOwner({ uid, grant }: Client): boolean {
    return grant === undefined && (uid === 0 || uid === this.daemonUid());
  }

  logCall(client: Client, call: string): void {
    logAdministrative(this.log, client, 'cmap', printable(call));
  }

  private hasRightType({ key, type }: KeyUpdate & { kind: 'set' }, client: Client): boolean {
    const required = this.icmap.requiredType(key);
    if (required === undefined || type === required) return true;
    this.refusals.note(
      `process ${client.pid} sets ${key} as ${typeName(type)}, and it has to be ${typeName(required)}`,
    );
    return false;
  }
}
