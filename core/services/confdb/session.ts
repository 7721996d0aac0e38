import type { EventKind, Fields } from './protocol.js';
import type { TreeObject } from './tree.js';

/** Responds to a request, at once or later. */
export type Reply = (error: number, fields?: Partial<Fields>) => void;

/** A handler that throws a CsError responds with its code. */
export type Handlers<Requests> = Readonly<Record<keyof Requests, (request: Fields, reply: Reply) => void>>;

/** The requests and trackers of one client. */
export interface ConfdbSession<Requests> {
  readonly handlers: Handlers<Requests>;
  /** The events that a change causes for this client. A reload has no object. */
  eventsOf(kind: EventKind, object?: TreeObject, key?: string): Partial<Fields>[];
}
