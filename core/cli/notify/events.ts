import type { Condition } from '../../base/conditions.js';

/** The fields common to all events. */
interface EventBase {
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  /** The node that observed the event, and its host name. */
  readonly localId: number;
  readonly localName: string;
  /** The id of that node's ring, for example 1.8; missing if the daemon does not report it. */
  readonly ring?: string;
  readonly members?: readonly number[];
  /** Missing where the daemon does not know. */
  readonly cause?: string;
}

/** Another node has joined the ring or left it. */
export interface NodeEvent extends EventBase {
  readonly kind: 'node';
  readonly state: 'joined' | 'left';
  readonly nodeId: number;
  /** Its host name by reverse lookup, or its address if there is none. */
  readonly name: string;
  readonly address: string;
}

/** This node has gained or lost quorum. */
export interface QuorumEvent extends EventBase {
  readonly kind: 'quorum';
  readonly state: 'quorate' | 'not quorate';
}

/** A link to another node (knet). */
export interface LinkEvent extends EventBase {
  readonly kind: 'link';
  readonly state: 'operational' | 'disconnected';
  readonly nodeId: number;
  readonly link: number;
}

/** A client has connected to the daemon or disconnected. */
export interface ConnectionEvent extends EventBase {
  readonly kind: 'connection';
  readonly state: 'connected' | 'disconnected';
  /** Connection, process id and name: `0x7.1234.crmd`. */
  readonly program: string;
}

/** A service reports an event of its own, such as a fencing. */
export interface ServiceEvent extends EventBase {
  readonly kind: 'service';
  readonly service: string;
  readonly state: string;
  /** The node that it concerns; the reporting one if it concerns none. */
  readonly nodeId: number;
  /** The name of that node, or of another object such as a device. */
  readonly name: string;
  /** Given if all nodes report the event, and the same on each. */
  readonly sharedId?: string;
  /** Given if a warning of `chorale status` has begun or ended. */
  readonly condition?: Pick<Condition, 'code' | 'severity'>;
}

/** A service's event before the reporter's fields are added. Node 0 stands for the reporter. */
export type FoundEvent = Pick<
  ServiceEvent,
  'service' | 'state' | 'nodeId' | 'name' | 'cause' | 'sharedId' | 'condition'
>;

export type ClusterEvent = NodeEvent | QuorumEvent | LinkEvent | ConnectionEvent | ServiceEvent;

/** A destination for events. It never blocks, and reports its own send failures. */
export interface Target {
  notify(event: ClusterEvent): void;
  /** Flushes what it can within a short timeout. */
  close?(): Promise<void>;
}

/** Reports a problem to the user. */
export type Warn = (text: string) => void;

/** The line that corosync-notifyd logs. */
export function lineOf(event: ClusterEvent): string {
  const local = `${event.localName}[${event.localId}]`;
  switch (event.kind) {
    case 'node':
      return `${event.name}[${event.nodeId}] ip:${event.address} ${event.state}`;
    case 'quorum':
      return `${local} ${event.state === 'quorate' ? 'is now quorate' : 'has lost quorum'}`;
    case 'link':
      return `${local} link ${event.link} to node ${event.nodeId} is now ${event.state}`;
    case 'service':
      return `${local} ${event.service}: ${event.name} ${event.state}${event.cause === undefined ? '' : `: ${event.cause}`}`;
    case 'connection':
      return `${local} ${event.program} is now ${event.state} ${event.state === 'connected' ? 'to' : 'from'} corosync`;
  }
}
