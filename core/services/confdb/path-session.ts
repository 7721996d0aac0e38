import { isCmapKey } from '../../base/cmap-key.js';
import { CsError, CsErrorCode } from '../../base/errors.js';
import type { Client } from '../../host/contract/client-handling.js';
import { VALUE_LIMIT, type CmapValue, type ValueType } from '../cmap/protocol.js';
import { ListPart, PAGE_NAMES, type EventKind, type Fields, type PathRequest } from './protocol.js';
import { mayRead } from '../cmap/rights.js';
import type { ChangeDone } from '../cmap/shared-keys.js';
import type { Database } from './database.js';
import type { Handlers, Reply, ConfdbSession } from './session.js';
import type { TreeObject } from './tree.js';

const { OK, ERR_EXIST, ERR_NOT_EXIST } = CsErrorCode;

/**
 * A client of `chorale/confdb`. A request's `name` is an object's prefix. That can mean both an element of a document and a prefix
 * in cmap, as `cluster.` does. The client then sees the keys and children of both, and cmap's take precedence.
 */
export class PathSession implements ConfdbSession<typeof PathRequest> {
  /** By the number that the client has given each. */
  private readonly trackers = new Map<bigint, { readonly prefix: string; readonly isRecursive: boolean }>();

  constructor(
    private readonly database: Database,
    private readonly client: Client,
  ) {}

  readonly handlers: Handlers<typeof PathRequest> = {
    EXISTS: ({ name }, reply) => reply(OK, { number: this.objectsAt(name).length }),
    CHILDREN: (request, reply) => {
      const { tree } = this.database;
      const { name: prefix, value } = request;
      const wanted = new TextDecoder().decode(value);
      this.checkRead(wanted === '' ? prefix : `${prefix}${wanted}.`);
      const elements = prefix === '' ? tree.documents : tree.elementAt(prefix)?.children;
      const children = request.number === ListPart.DOCUMENT ? elements : tree.at(prefix)?.children;
      const isWanted = (one: string): boolean => wanted === '' || one === wanted || one.startsWith(`${wanted}[`);
      reply(OK, page([...(children?.keys() ?? [])].filter(isWanted), request, '.'));
    },
    KEYS: (request, reply) => {
      const { tree } = this.database;
      const { name: prefix } = request;
      this.checkRead(prefix);
      const object = request.number === ListPart.DOCUMENT ? tree.elementAt(prefix) : tree.at(prefix);
      const keys = [...(object?.keys.keys() ?? [])].filter((key) => mayRead(this.client, prefix + key));
      reply(OK, page(keys, request, ''));
    },
    GET: (request, reply) => {
      const holder = this.holderOf(request);
      reply(OK, fieldsOf(holder && this.database.get(this.client, holder, request.key)));
    },
    CREATE: (request, reply) => {
      if (this.holderOf(request) !== undefined) return reply(ERR_EXIST);
      const { name, key } = request;
      const [object] = isCmapKey(name) || name.length < 3 ? [] : this.objectsAt(name, key);
      if (object !== undefined && /^[\w\-/:]{1,255}$/.test(key)) return this.set(object, request, reply);
      this.database.writes.change(this.client, { kind: 'set', key: name + key, ...valueOf(request) }, answer(reply));
    },
    REPLACE: (request, reply) => {
      const holder = this.holderOf(request);
      if (holder === undefined) reply(ERR_NOT_EXIST);
      else this.set(holder, request, reply);
    },
    // The cluster map may have a key that has not reached this node yet, so cmap answers for a missing one.
    DELETE: (request, reply) => {
      const { name, key } = request;
      const holder = this.holderOf(request);
      if (holder !== undefined) this.database.delete(this.client, holder, key, answer(reply));
      else this.database.writes.change(this.client, { kind: 'delete', key: name + key }, answer(reply));
    },
    ADJUST: (request, reply) => {
      const { name, key, number: step } = request;
      const holder = this.holderOf(request);
      const done: ChangeDone = (error, sum) => reply(error, fieldsOf(error === OK ? sum : undefined));
      if (holder !== undefined) this.database.adjust(this.client, holder, key, step, done);
      else this.database.writes.change(this.client, { kind: 'adjust', key: name + key, step }, done);
    },
    DESTROY: ({ name }, reply) => {
      const [object] = this.objectsAt(name);
      if (object === undefined) reply(ERR_NOT_EXIST);
      else this.database.destroy(this.client, object, answer(reply));
    },
    TRACK: ({ object: id, name, number }, reply) => {
      this.checkRead(name);
      this.trackers.set(id, { prefix: name, isRecursive: number !== 0 });
      reply(OK);
    },
    UNTRACK: ({ object: id }, reply) => {
      this.trackers.delete(id);
      reply(OK);
    },
  };

  eventsOf(_kind: EventKind, object?: TreeObject, key?: string): Partial<Fields>[] {
    return [...this.trackers].flatMap(([id, { prefix, isRecursive }]): Partial<Fields>[] => {
      if (object === undefined) return [{ object: id }];
      const name = object.prefix;
      if (key === undefined) {
        const isTracked = isRecursive
          ? name.startsWith(prefix) || prefix.startsWith(name)
          : object.parent!.prefix === prefix;
        return isTracked ? [{ object: id, name }] : [];
      }
      if (!(isRecursive ? name.startsWith(prefix) : name === prefix) || !mayRead(this.client, name + key)) return [];
      return [{ object: id, name, key, ...fieldsOf(this.database.get(this.client, object, key)) }];
    });
  }

  private set(object: TreeObject, request: Fields, reply: Reply): void {
    this.database.set(this.client, object, request.key, valueOf(request), VALUE_LIMIT, answer(reply));
  }

  private holderOf({ name, key }: Fields): TreeObject | undefined {
    return this.objectsAt(name, key).find(({ keys }) => keys.has(key));
  }

  private objectsAt(prefix: string, key = ''): TreeObject[] {
    const { tree } = this.database;
    this.checkRead(prefix + key);
    return [tree.at(prefix), tree.elementAt(prefix)].filter((object) => object !== undefined);
  }

  private checkRead(path: string): void {
    if (!mayRead(this.client, path)) throw new CsError('ERR_ACCESS', `this client may not read ${path}`);
  }
}

const answer =
  (reply: Reply): ChangeDone =>
  (error) =>
    reply(error);
const valueOf = ({ number, value }: Fields): CmapValue => ({ type: number as ValueType, bytes: value });
const fieldsOf = (value: CmapValue | undefined): Partial<Fields> =>
  value ? { number: value.type, value: value.bytes } : {};

/**
 * A part of a list, with a dot after each segment. Pages are in the order of cmap's keys, and the request's key is the last
 * segment of the previous one.
 * @param suffix what follows a segment in those keys
 */
function page(segments: string[], { number: part, key: last }: Fields, suffix: string): Partial<Fields> {
  const joined = (list: string[]): Partial<Fields> => ({ name: list.map((segment) => `${segment}.`).join('') });
  if (part === ListPart.DOCUMENT) return joined(segments);
  const rankOf = (segment: string): string => segment.replace(/\d+\]$/, (end) => end.padStart(10, '0')) + suffix;
  const after = part === ListPart.NEXT_PAGE ? rankOf(last) : undefined;
  const byRank = new Map(segments.map((segment) => [rankOf(segment), segment]));
  const ranks = [...byRank.keys()].filter((rank) => after === undefined || rank > after).sort();
  return joined(ranks.slice(0, PAGE_NAMES).map((rank) => byRank.get(rank)!));
}
