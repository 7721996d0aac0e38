import { CsError, CsErrorCode } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import { SERVICE_IDS } from '../../base/service-table.js';
import type { Steps, Turns } from '../../base/turns.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import { ValueType } from '../cmap/protocol.js';
import {
  EVENT_KINDS,
  FIXED_BYTES,
  HandleRequest,
  MAX_PATH_LENGTH,
  PathRequest,
  readFields,
  writeFields,
  type EventKind,
  type Fields,
} from './protocol.js';
import type { ClientWrites } from '../cmap/client-writes.js';
import type { Icmap, KeyMap } from '../cmap/icmap.js';
import { Refusals, requestHandlers } from '../handlers.js';
import { Database } from './database.js';
import { HandleSession, type Reload } from './handle-session.js';
import { PathSession } from './path-session.js';
import type { Reply } from './session.js';
import { Sources, type ConfdbDefaults } from './sources.js';
import type { TreeObject } from './tree.js';

export interface ConfdbDependencies {
  readonly logger: Logger;
  readonly turns: Pick<Turns, 'task'>;
  readonly map: Icmap;
  readonly statistics?: KeyMap;
  readonly writes: ClientWrites;
  readonly reload: Reload;
  /** Called again after each reload. */
  readonly defaults: () => ConfdbDefaults;
}

const REQUESTS = { ...HandleRequest, ...PathRequest };
type RequestName = keyof typeof REQUESTS;

/** The results of these do not depend on which shared keys this node shows. */
const NO_READS: readonly RequestName[] = ['CREATE', 'DELETE', 'ADJUST', 'TRACK', 'UNTRACK'];

/** This key is 1 during a reload, whether it succeeds or not. */
const RELOADING = 'config.totemconfig_reload_in_progress';

/** The object database of Corosync 1. It is local to the node, and sends nothing on the ring. */
export class ConfdbEngine implements ServiceEngine {
  readonly name = 'confdb';
  readonly id = SERVICE_IDS.confdb;
  readonly priority = 1;
  readonly version = 1;
  readonly messages = [];
  readonly requests: readonly RequestHandler[];
  /** Each of these checks its path. */
  readonly grantedRequests = Object.values(REQUESTS).filter((id) => id !== HandleRequest.RELOAD);
  readonly administrativeRequests = { [HandleRequest.RELOAD]: 'reload' };
  readonly refusals: Refusals;
  private readonly database: Database;
  private readonly sources: Sources;
  private readonly sessions = new Map<Client, readonly [HandleSession, PathSession]>();
  /** Most nodes never have a client, so the first request fills the tree. These are the requests that wait for that. */
  private waiting: (() => void)[] | undefined = [];
  private stopFollowing: (() => void) | undefined;
  private reloads = 0;

  constructor(private readonly dependencies: ConfdbDependencies) {
    const { logger, map, writes, turns } = dependencies;
    this.refusals = new Refusals(logger);
    this.database = new Database(map, writes, turns);
    this.database.tree.listener = (kind, object, key) => this.notify(kind, object, key);
    this.sources = new Sources(this.database.tree, this.database.documents, map);
    this.requests = requestHandlers(
      this.refusals,
      Object.entries(REQUESTS).map(([name, id]) => [
        FIXED_BYTES,
        id,
        (client, request) => this.received(client, name as RequestName, request),
      ]),
    );
  }

  clientConnected(client: Client): void {
    const { database } = this;
    const reload: Reload = (done) => this.reload(done);
    this.sessions.set(client, [new HandleSession(database, client, reload), new PathSession(database, client)]);
  }

  clientDisconnected(client: Client): void {
    this.sessions.delete(client);
  }

  stop(): void {
    this.sources.stop();
    this.stopFollowing?.();
    this.sessions.clear();
  }

  isolated(): void {
    this.stop();
  }

  dump(): unknown {
    return { clients: this.sessions.size, refused: this.refusals.count };
  }

  private received(client: Client, name: RequestName, message: MessageView): void {
    if (message.u32(44) + message.u32(48) > 2 * MAX_PATH_LENGTH) throw new MalformedMessage('its names are too long');
    const request = readFields(message);
    if (name in PathRequest && !/(^|\.)$/.test(request.name)) throw new MalformedMessage('its prefix lacks the dot');
    const { writes } = this.dependencies;
    const path = this.cmapPathOf(name, request);
    // Programs read cluster.conf under the prefix of the shared keys, and do so before the node has quorum.
    if (NO_READS.includes(name) || writes.showsOnlyLocal('cluster.')) writes.awaitShared(path);
    else writes.awaitShown(path);
    if (this.waiting === undefined) return this.serve(client, name, request);
    if (this.waiting.push(() => this.serve(client, name, request)) > 1) return;
    const steps = this.fill();
    this.dependencies.turns.task(() => steps.next().done !== true).run();
  }

  /** The key or prefix in cmap that a request concerns. A document has none, so the suite's programs never wait for the cluster map. */
  private cmapPathOf(name: RequestName, request: Fields): string {
    const { tree } = this.database;
    if (name === 'CHILDREN' && request.value.length > 0)
      return `${request.name}${new TextDecoder().decode(request.value)}.`;
    if (name in PathRequest) return request.name + request.key;
    const object = tree.object(request.object);
    if (object === tree.root) return tree.documents.has(request.name) ? '' : `${request.name}.`;
    return object === undefined || object.document !== undefined ? '' : object.prefix + request.key;
  }

  private *fill(): Steps {
    const { map, statistics, defaults } = this.dependencies;
    yield* this.sources.start(statistics, defaults);
    this.stopFollowing = map.follow(RELOADING, ({ key }) => key === RELOADING && this.reloadProgressed());
    for (const serve of this.waiting!) yield serve();
    this.waiting = undefined;
  }

  private serve(client: Client, name: RequestName, request: Fields): void {
    const sessions = this.sessions.get(client);
    if (sessions === undefined) return;
    const reply: Reply = (error, fields = {}) => {
      if (this.sessions.has(client)) client.respond([writeFields(REQUESTS[name], fields, error)]);
    };
    try {
      if (name in HandleRequest) sessions[0].handlers[name as keyof typeof HandleRequest](request, reply);
      else sessions[1].handlers[name as keyof typeof PathRequest](request, reply);
    } catch (thrown) {
      if (!(thrown instanceof CsError)) throw thrown;
      reply(thrown.code);
    }
  }

  /** A service that has taken over the reloads can refuse a file without a trace in cmap. Trackers are told all the same. */
  private reload(done: (problem?: string) => void): void {
    const before = this.reloads;
    this.dependencies.reload((problem) => {
      if (this.reloads === before) {
        this.notify('reload started');
        this.reloadEnded(problem === undefined);
      }
      done(problem);
    });
  }

  private reloadProgressed(): void {
    const { map } = this.dependencies;
    this.reloads++;
    if (map.u8(RELOADING) === 1) this.notify('reload started');
    else this.reloadEnded(map.number('config.reload_status', ValueType.I32) === CsErrorCode.OK);
  }

  private reloadEnded(hasSucceeded: boolean): void {
    this.sources.setDefaults(this.dependencies.defaults().keys);
    this.notify(hasSucceeded ? 'reload ended' : 'reload failed');
  }

  private notify(kind: EventKind, object?: TreeObject, key?: string): void {
    for (const [client, sessions] of this.sessions)
      for (const fields of sessions.flatMap((session) => session.eventsOf(kind, object, key)))
        client.event([writeFields(EVENT_KINDS.indexOf(kind), fields)]);
  }
}
