import { sameBytes } from '../../base/bytes.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import { printableName } from '../../base/printable.js';
import { event } from '../../client/protocol/packet.js';
import { NAME_BYTES, NAME_LIMIT, nameField, ResponseId, Size } from './protocol.js';
import type { SharedEvent } from '../../client/protocol/list.js';
import type { CpgConnection } from './connection.js';

/** A name's bytes as characters 0 to 255. */
export function keyOf(name: Uint8Array): string {
  return String.fromCharCode(...name);
}

/** A process of the cluster that is in a group. */
export interface Process {
  readonly nodeId: number;
  readonly pid: number;
  readonly group: Group;
}

/** One closed process group: its members in the cluster, and its local connections. */
export class Group {
  /** The name by `keyOf`: compares and sorts as the bytes do. */
  readonly key: string;
  /** The name as encoded in messages. */
  readonly field: Uint8Array;
  /** Its processes, ordered by node id, then pid. */
  readonly processes: Process[] = [];
  /** Connections of this node that name this group, newest first. Replaced, never changed. */
  connections: readonly CpgConnection[] = [];
  /** The current delivery, in libcpg's format and in that for clients which read lists. */
  readonly plainEvent: SharedEvent = { serial: 0 };
  readonly listEvent: SharedEvent = { serial: 0 };
  /** Its processes by node and pid. */
  private readonly nodes = new Map<number, Map<number, Process>>();
  private head: Uint8Array | undefined;

  constructor(
    readonly name: Uint8Array,
    /** It spans rings: its members and messages come from the wide service, not from this ring's CPG messages. */
    readonly isWide = false,
  ) {
    this.key = keyOf(name);
    this.field = nameField(name);
  }

  /** Call it before each delivery to the connections. */
  nextEvent(): void {
    this.listEvent.serial = ++this.plainEvent.serial;
  }

  hasNode(nodeId: number): boolean {
    return this.nodes.has(nodeId);
  }

  /** The header of a delivery event, with name and id filled in. It is reused for each message. */
  get deliveryHead(): Uint8Array {
    return (this.head ??= event(ResponseId.DELIVER_EVENT, Size.DELIVER_EVENT).put(24, this.field).bytes);
  }

  /** The name for display. */
  get text(): string {
    return printableName(this.key);
  }

  find(nodeId: number, pid: number): Process | undefined {
    return this.nodes.get(nodeId)?.get(pid);
  }

  add(process: Process): void {
    insertOrdered(this.processes, process);
    const ofNode = this.nodes.get(process.nodeId) ?? new Map<number, Process>();
    this.nodes.set(process.nodeId, ofNode.set(process.pid, process));
  }

  remove(process: Process): void {
    removeOrdered(this.processes, process);
    const ofNode = this.nodes.get(process.nodeId)!;
    ofNode.delete(process.pid);
    if (ofNode.size === 0) this.nodes.delete(process.nodeId);
  }
}

/** The upper bound: the index after all entries that are not greater. */
function endOf(list: readonly Process[], { nodeId, pid }: Process): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const other = list[middle]!;
    const greater = other.nodeId > nodeId || (other.nodeId === nodeId && other.pid > pid);
    if (greater) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Equal keys keep their insertion order. */
function insertOrdered(list: Process[], process: Process): void {
  list.splice(endOf(list, process), 0, process);
}

function removeOrdered(list: Process[], process: Process): void {
  list.splice(list.lastIndexOf(process, endOf(list, process)), 1);
}

/** The replicated list of (node, pid, group), and the groups by name. */
export class ProcessTable {
  /** All processes, ordered by node id, then pid, then arrival. */
  readonly all: Process[] = [];
  private readonly buckets = new Map<number, Group[]>();
  private last: Group | undefined;
  /** Set before any group is opened. */
  isWide: (name: Uint8Array) => boolean = () => false;

  /**
   * The group named by the name field at `at` of a message, or undefined if there is none. Allocates nothing.
   * Throws MalformedMessage for a name that is too long or past the end.
   */
  find(message: MessageView, at: number): Group | undefined {
    const length = message.u32(at);
    if (length > NAME_LIMIT)
      throw new MalformedMessage(`a group's name has ${length} bytes, the maximum is ${NAME_LIMIT}`);
    message.u8(at + NAME_BYTES - 1);
    const start = message.offset + at + 8;
    if (this.last && sameBytes(this.last.name, message.bytes, start, length)) return this.last;
    const bucket = this.buckets.get(hash(message.bytes, start, length));
    const found = bucket?.find((group) => sameBytes(group.name, message.bytes, start, length));
    if (found) this.last = found;
    return found;
  }

  named(name: Uint8Array): Group | undefined {
    return this.buckets.get(hash(name, 0, name.length))?.find((group) => sameBytes(group.name, name, 0, name.length));
  }

  /** The processes of the groups that do not span rings. */
  get local(): Process[] {
    return this.all.filter(({ group }) => !group.isWide);
  }

  /** Finds or creates the group. */
  open(name: Uint8Array): Group {
    const found = this.named(name);
    if (found) return found;
    const key = hash(name, 0, name.length);
    const bucket = this.buckets.get(key);
    const group = new Group(name, this.isWide(name));
    if (bucket) bucket.push(group);
    else this.buckets.set(key, [group]);
    return group;
  }

  /** Forgets a group that has neither processes nor connections. */
  close(group: Group): void {
    if (group.processes.length > 0 || group.connections.length > 0) return;
    const key = hash(group.name, 0, group.name.length);
    const rest = this.buckets.get(key)?.filter((other) => other !== group) ?? [];
    if (rest.length > 0) this.buckets.set(key, rest);
    else this.buckets.delete(key);
    if (this.last === group) this.last = undefined;
  }

  /** Adds a process; false if it is there already. */
  add(group: Group, nodeId: number, pid: number): boolean {
    if (group.find(nodeId, pid)) return false;
    const process = { nodeId, pid, group };
    insertOrdered(this.all, process);
    group.add(process);
    return true;
  }

  remove(process: Process): void {
    removeOrdered(this.all, process);
    process.group.remove(process);
  }
}

function hash(bytes: Uint8Array, start: number, length: number): number {
  let value = length;
  for (let i = start; i < start + length; i++) value = (Math.imul(value, 31) + bytes[i]!) | 0;
  return value;
}
