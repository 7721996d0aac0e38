import { CsError, CsErrorCode } from '../../base/errors.js';
import type { Client } from '../../host/contract/client-handling.js';
import { ValueType, readNumber, stringValue, type CmapValue } from '../cmap/protocol.js';
import { Cursor, nameOf, segmentOf, type EventKind, type Fields, type HandleRequest } from './protocol.js';
import { CONFIGURED_VALUE_LIMIT } from '../cmap/configuration.js';
import { mayRead } from '../cmap/rights.js';
import {
  C_TYPE_OFFSET,
  childrenOf,
  fromC,
  isContainer,
  isListed,
  keysOf,
  objectName,
  parentOf,
  toC,
} from './c-view.js';
import type { Database } from './database.js';
import type { Handlers, Reply, ConfdbSession } from './session.js';
import type { TreeObject } from './tree.js';

const { OK, ERR_ACCESS, ERR_CONTEXT_NOT_FOUND, ERR_INVALID_PARAM, ERR_LIBRARY, ERR_NOT_EXIST } = CsErrorCode;

/** The size of the buffers into which programs read names. */
const MAX_NAME_BYTES = 255;

/** Reloads this node's configuration. On failure `done` gets the reason. */
export type Reload = (done: (problem?: string) => void) => void;

/** The children or keys that a cursor has yet to return, last first. They are listed at its first step. */
interface Position {
  rest?: (TreeObject | string)[];
}

/** A client of libconfdb. As in Corosync 1, whatever is missing gives ERR_ACCESS. */
export class HandleSession implements ConfdbSession<typeof HandleRequest> {
  /** By Cursor. */
  private readonly cursors = Object.values(Cursor).map(() => new WeakMap<TreeObject, Position>());
  /** Whether each tracked object is tracked recursively. */
  private readonly tracked = new Map<TreeObject, boolean>();

  constructor(
    private readonly database: Database,
    private readonly client: Client,
    private readonly reload: Reload,
  ) {}

  readonly handlers: Handlers<typeof HandleRequest> = {
    OBJECT_CREATE: (request, reply) =>
      reply(OK, describe(this.database.create(this.client, this.objectOf(request), newSegment(request.name)))),
    OBJECT_DESTROY: (request, reply) =>
      this.database.destroy(this.client, this.objectOf(request), (error) => reply(error)),
    OBJECT_GET: (request, reply) => reply(OK, describe(this.objectOf(request))),
    CURSOR_START: (request, reply) => {
      this.cursorsOf(request).set(this.objectOf(request), {});
      reply(OK);
    },
    CURSOR_NEXT: (request, reply) => this.next(request, reply),
    CURSOR_DESTROY: (request, reply) => {
      // The cursors of a destroyed object have gone with it.
      const object = this.database.tree.object(request.object);
      reply(object === undefined || this.cursorsOf(request).delete(object) ? OK : ERR_LIBRARY);
    },
    KEY_CREATE: (request, reply) => {
      const type = request.number + C_TYPE_OFFSET;
      if (type < C_TYPE_OFFSET || type > ValueType.BINARY) return reply(ERR_INVALID_PARAM);
      const [object, key] = [this.objectOf(request), newSegment(keyName(request))];
      const value = fromC({ type: type as ValueType, bytes: request.value }, this.requiredType(object, key));
      const finish = this.database.tree.beginCreation(object, key);
      try {
        this.set(object, key, value, (error) => {
          finish(error === OK);
          reply(error);
        });
      } catch (error) {
        finish(false);
        throw error;
      }
    },
    KEY_REPLACE: (request, reply) => {
      const [object, key] = [this.objectOf(request), segmentOf(keyName(request))];
      const old = this.database.get(this.client, object, key);
      if (old === undefined) return reply(ERR_ACCESS);
      const required = this.requiredType(object, key);
      this.set(object, key, fromC({ ...toC(old, required), bytes: request.value }, required ?? old.type), reply);
    },
    KEY_DELETE: (request, reply) => {
      const object = this.objectOf(request);
      const { isExplicit } = object;
      // The program still has the handle, so the object has to outlive its last key.
      object.isExplicit ||= object.keys.size === 1;
      this.database.delete(this.client, object, segmentOf(keyName(request)), (error) => {
        if (error !== OK) object.isExplicit = isExplicit;
        reply(cError(error));
      });
    },
    KEY_GET: (request, reply) => {
      const found = this.keyOf(this.objectOf(request), segmentOf(keyName(request)));
      reply(found ? OK : ERR_ACCESS, found);
    },
    KEY_ADJUST: (request, reply) =>
      this.database.adjust(
        this.client,
        this.objectOf(request),
        segmentOf(keyName(request)),
        request.number,
        (error, sum) =>
          error === OK
            ? reply(OK, { number: Number(BigInt.asIntN(32, BigInt(readNumber(sum!)))) })
            : reply(cError(error)),
      ),
    TRACK_START: (request, reply) => {
      this.tracked.set(this.objectOf(request), request.number !== 0);
      reply(OK);
    },
    TRACK_STOP: (_request, reply) => {
      this.tracked.clear();
      reply(OK);
    },
    RELOAD: (_request, reply) =>
      this.reload((problem) =>
        problem === undefined ? reply(OK) : reply(ERR_ACCESS, { value: stringValue(problem).bytes }),
      ),
  };

  eventsOf(kind: EventKind, object?: TreeObject, key?: string): Partial<Fields>[] {
    if (this.tracked.size === 0) return [];
    if (object === undefined) return [{}];
    const isHidden = key === undefined ? isContainer(object) : object.isBeingDestroyed || !isListed(object, key);
    const events: Partial<Fields>[] = [];
    if (!isHidden && mayRead(this.client, object.prefix + (key ?? ''))) {
      for (const [top, isRecursive] of this.tracked) {
        if (isRecursive ? !object.isWithin(top) : top !== (key === undefined ? parentOf(object) : object)) continue;
        // With a key, Corosync 1 reports the parent of the tracked object.
        const ofKey = key !== undefined && {
          parent: parentOf(top).handle,
          key: nameOf(key),
          ...this.keyOf(object, key),
        };
        events.push({ ...describe(object), ...ofKey });
      }
    }
    if (kind === 'object destroyed') this.tracked.delete(object);
    return events;
  }

  private next(request: Fields, reply: Reply): void {
    const object = this.objectOf(request);
    const position = this.cursorsOf(request).get(object);
    if (position === undefined) return reply(ERR_CONTEXT_NOT_FOUND);
    const isWanted = (child: TreeObject): boolean => request.name === '' || objectName(child) === request.name;
    const rest = (position.rest ??= (
      request.number === Cursor.KEYS ? keysOf(object) : childrenOf(this.database.tree, object).filter(isWanted)
    ).reverse());
    for (let item = rest.pop(); item !== undefined; item = rest.pop()) {
      const found = typeof item === 'string' ? this.keyOf(object, item) : this.visible(item.handle) && describe(item);
      if (found) return reply(OK, found);
    }
    reply(ERR_ACCESS);
  }

  private set(object: TreeObject, key: string, value: CmapValue, reply: Reply): void {
    if (value.bytes.length > CONFIGURED_VALUE_LIMIT) return reply(CsErrorCode.ERR_TOO_BIG);
    this.database.set(this.client, object, key, value, CONFIGURED_VALUE_LIMIT, (error) => reply(error));
  }

  private keyOf(object: TreeObject, key: string): Partial<Fields> | undefined {
    const stored = this.database.get(this.client, object, key);
    const value = stored && toC(stored, this.requiredType(object, key));
    return value && { key: nameOf(key), number: value.type - C_TYPE_OFFSET, value: value.bytes };
  }

  private requiredType({ document, prefix }: TreeObject, key: string): ValueType | undefined {
    return document ? ValueType.STRING : this.database.map.requiredType(prefix + key);
  }

  private cursorsOf({ number }: Fields): WeakMap<TreeObject, Position> {
    const cursors = this.cursors[number];
    if (cursors === undefined) throw new CsError('ERR_INVALID_PARAM', `there is no cursor ${number}`);
    return cursors;
  }

  private objectOf({ object: handle }: Fields): TreeObject {
    const object = this.visible(handle);
    if (object === undefined) throw new CsError('ERR_ACCESS', `there is no object ${handle}`);
    return object;
  }

  /** A program starts at the root, so it also sees the objects on the way to its granted prefixes. */
  private visible(handle: bigint): TreeObject | undefined {
    const object = this.database.tree.object(handle);
    if (object === undefined || mayRead(this.client, object.prefix)) return object;
    const granted = this.client.grant!.flatMap(({ read, write }) => [...read, ...write]);
    return granted.some((prefix) => prefix.startsWith(object.prefix)) ? object : undefined;
  }
}

/** Programs pass the length of a key's name with or without its terminator. */
const keyName = ({ key }: Fields): string => key.split('\0', 1)[0]!;

const cError = (error: number): number => (error === ERR_NOT_EXIST ? ERR_ACCESS : error);

function describe(object: TreeObject): Partial<Fields> {
  return { object: object.handle, parent: parentOf(object).handle, name: objectName(object) };
}

function newSegment(name: string): string {
  if (name !== '' && name.length <= MAX_NAME_BYTES) return segmentOf(name);
  throw new CsError(name === '' ? 'ERR_INVALID_PARAM' : 'ERR_NAME_TOO_LONG', `a name has 1 to ${MAX_NAME_BYTES} bytes`);
}
