import type { Client } from '../../host/contract/client-handling.js';
import type { RingId } from '../../base/ring.js';
import {
  confchgEvents,
  DELIVER_INITIAL_TOTEM_CONFIGURATION,
  Reason,
  totemConfchgEvent,
  type Address,
} from './protocol.js';
import type { OutsideNodes } from './outside.js';
import { ProcessTable, type Group, type Process } from './processes.js';
import type { WideGroups } from './wide.js';
import { CpgConnection } from './connection.js';

/** A ring configuration on which CPG completed synchronization. */
export interface CompletedConfiguration {
  readonly ringId: RingId;
  readonly members: readonly number[];
}

/** The members of all groups, this node's connections, and their change events. */
export class Membership {
  readonly table = new ProcessTable();
  /** Connections that have not finalized, newest first. Replaced, never changed. */
  connections: readonly CpgConnection[] = [];
  /** The last ring that completed synchronization; empty before the first. */
  completed: CompletedConfiguration = { ringId: { representative: 0, seq: 0 }, members: [] };
  /** Called for every change of a group, before its connections are notified. */
  changed: OutsideNodes['changed'] | undefined;
  /** Undefined without a `rings` section. */
  wide: WideGroups | undefined;
  private readonly byClient = new Map<Client, CpgConnection>();
  private serial = 0;

  constructor(
    readonly nodeId: number,
    private readonly groupChanged: (group: Group) => void,
  ) {}

  connect(client: Client): void {
    const connection = new CpgConnection(client, ++this.serial);
    this.byClient.set(client, connection);
    this.connections = [connection, ...this.connections];
  }

  connection(client: Client): CpgConnection | undefined {
    return this.byClient.get(client);
  }

  /** The connection gets no more events (it has finalized); its process stays in its group until the connection ends. */
  unlist(connection: CpgConnection): void {
    connection.listed = false;
    this.connections = this.connections.filter((other) => other !== connection);
    const { group } = connection;
    if (group) group.connections = group.connections.filter((other) => other !== connection);
  }

  disconnect(connection: CpgConnection): void {
    this.unlist(connection);
    this.byClient.delete(connection.client);
    const { group } = connection;
    connection.reset();
    if (group) this.table.close(group);
  }

  /** Handles a join message. A duplicate is ignored. */
  join(group: Group, nodeId: number, pid: number): void {
    if (!this.table.add(group, nodeId, pid)) return;
    this.announce(group, [{ nodeId, pid, reason: Reason.JOIN }], []);
  }

  /**
   * Notifies the group even if the process was not a known member, as Corosync does. As in Corosync 3.1.7, its connection stays in the
   * leaving state: it receives the group's events until it closes, and cannot join again.
   */
  leave(group: Group, nodeId: number, pid: number, reason: number): void {
    this.change(group, [], [{ nodeId, pid, reason }]);
  }

  /** Removes processes and notifies each group once, in name order. */
  removeAll(processes: readonly Process[], reason: number): void {
    const groups = new Map<Group, Address[]>();
    for (const process of processes) {
      collect(groups, process.group, { nodeId: process.nodeId, pid: process.pid, reason });
    }
    // Last first, because removing from a sorted array moves every later entry.
    for (let i = processes.length - 1; i >= 0; i--) this.table.remove(processes[i]!);
    for (const [group, left] of inNameOrder(groups)) {
      this.announce(group, [], left);
      this.table.close(group);
    }
  }

  /** Adds the unknown processes and notifies each group once, in name order. */
  addAll(
    processes: readonly { readonly name: Uint8Array; readonly nodeId: number; readonly pid: number }[],
    reason: number,
  ): void {
    const groups = new Map<Group, Address[]>();
    for (const { name, nodeId, pid } of processes) {
      const group = this.table.open(name);
      if (this.table.add(group, nodeId, pid)) collect(groups, group, { nodeId, pid, reason });
    }
    for (const [group, joined] of inNameOrder(groups)) this.announce(group, joined, []);
  }

  /** Reports the processes as down with their nodes, and then as up again. */
  rejoin(processes: readonly Process[]): void {
    this.removeAll(processes, Reason.NODE_DOWN);
    this.addAll(
      processes.map(({ group, nodeId, pid }) => ({ name: group.name, nodeId, pid })),
      Reason.NODE_UP,
    );
  }

  /** Sends the completed ring configuration to every connection, whatever its group. */
  announceRing(): void {
    const event = this.ringEvent();
    for (const { client } of this.connections) client.event([event]);
  }

  /** Replaces the group's members without any notification. */
  replace(group: Group, processes: readonly { readonly nodeId: number; readonly pid: number }[]): void {
    for (const process of [...group.processes]) this.table.remove(process);
    for (const { nodeId, pid } of processes) this.table.add(group, nodeId, pid);
    this.groupChanged(group);
  }

  /** Applies a change, which another node may have observed. */
  change(group: Group, joined: readonly Address[], left: readonly Address[]): void {
    for (const { nodeId, pid } of left) {
      const process = group.find(nodeId, pid);
      if (process) this.table.remove(process);
    }
    for (const { nodeId, pid } of joined) this.table.add(group, nodeId, pid);
    this.announce(group, joined, left);
    this.table.close(group);
  }

  private announce(group: Group, joined: readonly Address[], left: readonly Address[]): void {
    this.changed?.(group, joined, left);
    this.groupChanged(group);
    for (const { nodeId, pid, reason } of joined) {
      // On a satellite, what comes with a merge may be an earlier process with the same pid.
      if (nodeId !== this.nodeId || reason === Reason.NODE_UP) continue;
      for (const connection of group.connections) if (connection.pid === pid) connection.state = 'join completed';
    }
    const listeners = group.connections.filter((connection) => connection.receives);
    if (listeners.length > 0) {
      const members = group.processes.map(({ nodeId, pid }) => ({ nodeId, pid, reason: Reason.UNDEFINED }));
      for (const event of confchgEvents(group.field, members, joined, left)) {
        for (const connection of listeners) {
          connection.transitions++;
          connection.client.event([event]);
        }
      }
    }
    this.sendInitialRing();
  }

  /** Connections that asked for the initial ring configuration get it after the next change of any group. */
  private sendInitialRing(): void {
    for (const connection of this.connections) {
      if ((connection.flags & DELIVER_INITIAL_TOTEM_CONFIGURATION) === 0 || connection.initialTotemSent) continue;
      connection.initialTotemSent = true;
      connection.client.event([this.ringEvent()]);
    }
  }

  private ringEvent(): Uint8Array {
    const { ringId, members } = this.completed;
    return totemConfchgEvent(ringId.representative, ringId.seq, members);
  }
}

function collect(groups: Map<Group, Address[]>, group: Group, address: Address): void {
  const addresses = groups.get(group);
  if (addresses) addresses.push(address);
  else groups.set(group, [address]);
}

function inNameOrder(groups: Map<Group, Address[]>): [Group, Address[]][] {
  return [...groups].sort(([a], [b]) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
}
