import { lengthOf, setU32, u32At } from '../../../base/bytes.js';
import type { Clock } from '../../../base/clock.js';
import { CsError, CsErrorCode } from '../../../base/errors.js';
import type { Logger } from '../../../base/logger.js';
import { MessageView } from '../../../base/message-view.js';
import { Guarantee } from '../../../base/ring.js';
import type { Client } from '../../../host/contract/client-handling.js';
import type { ServiceRing } from '../../../host/contract/service-ring.js';
import { Reason, ResponseId, RingFn, multicastHead, processBody } from '../../../services/cpg/protocol.js';
import { REQUEST_HEADER } from '../../../client/protocol/packet.js';
import { EntryType, Question, type Entry } from '../link/entries.js';
import {
  readChange,
  readCohort,
  readCompleted,
  readGroup,
  readHold,
  readMessage,
  readName,
  readProcesses,
  type ChangedProcess,
  type GroupProcess,
} from '../link/group-entries.js';
import { Outgoing } from '../satellite/outgoing.js';
import { CpgEngine } from '../../../services/cpg/engine.js';
import { ProcessTable, type Group } from '../../../services/cpg/processes.js';
import type { FindProcesses } from '../../../services/cpg/requests.js';
import type { CpgConnection } from '../../../services/cpg/connection.js';
import { pacemakerFilter } from './pacemaker.js';
import { subjectOf } from './proxy-queue.js';

/** Queries the parent. The answer is a cs_error and data. */
export type AskParent = (question: number, body: Uint8Array, done: (error: number, data: Uint8Array) => void) => void;

/** The ring as a satellite's CPG engine sees it: multicasts go through the parent. */
function linkRing(nodeId: number, outgoing: Outgoing): ServiceRing {
  return {
    nodeId,
    synchronizing: false,
    multicast: (fn, parts, guarantee) => outgoing.send(fn, parts, guarantee === Guarantee.SAFE),
    canMulticast: () => outgoing.hasRoom,
    whenRoom: (listener) => outgoing.whenRoom(listener),
  };
}

function nameOf({ key }: Group, pid: number): string {
  return `${pid} ${key}`;
}

/** The offsets of the sender in a delivery event, and of the data's length in the body of an MCAST. */
const SENDER_AT = 168;
const LENGTH_AT = 152 - REQUEST_HEADER;

/** The daemon's own membership in a group. */
export interface OwnMember {
  /** Call it only after the first message. Returns false if there is no room. */
  multicast(parts: readonly Uint8Array[], guarantee?: Guarantee): boolean;
  leave(): void;
}

export interface SatelliteCpgDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** CPG on a satellite. Requests of local programs go to the parent, and group events come back from it in the ring's total order. */
export class SatelliteCpgEngine extends CpgEngine {
  readonly outgoing: Outgoing;
  /** Undefined without a link. */
  ask: AskParent | undefined;
  /** Groups whose events the parent sends. */
  private readonly followed = new Set<Group>();
  /** Local processes that have ended and whose leave has not been delivered yet. */
  private readonly ended = new Set<string>();
  /** Connections whose process has left its group. They stay in the group's connection list until they close. */
  private readonly left = new WeakSet<CpgConnection>();
  /** Connections that have asked to join a wide group. */
  private readonly wide = new WeakSet<CpgConnection>();
  /** The ring nodes that deliver the same messages of wide groups as the parent. */
  private cohort: readonly number[] = [];
  private readonly nodeId: number;
  private readonly log: Logger;
  private lastOwnPid = 0;

  constructor({ nodeId, clock, logger }: SatelliteCpgDependencies) {
    const outgoing = new Outgoing(clock);
    super({
      ring: linkRing(nodeId, outgoing),
      clock,
      logger,
      isRemote: true,
      refusesJoin: pacemakerFilter(clock, logger),
    });
    this.nodeId = nodeId;
    this.log = logger;
    this.outgoing = outgoing;
  }

  get groups(): readonly Uint8Array[] {
    return [...this.followed].map(({ name }) => name);
  }

  /** Joins like a program, with a new pid each time, because the last leave may be under way. Call `leave` also after `end`. */
  joinOwn(
    name: Uint8Array,
    deliver: (sender: number, data: Uint8Array) => void,
    end: (reason: CsError) => void,
  ): OwnMember {
    const { membership, nodeId } = this;
    const pid = ++this.lastOwnPid;
    const event: Client['event'] = ([head, data]) => {
      if (u32At(head!, 0) === ResponseId.DELIVER_EVENT) deliver(u32At(head!, SENDER_AT), data!);
    };
    const client: Client = { id: 0, pid, uid: 0, gid: 0, respond: () => undefined, event, end };
    const group = membership.table.open(name);
    const head = multicastHead(group.field, pid, nodeId, client.id);
    membership.connect(client);
    membership.connection(client)!.enter(group, pid, 0, nodeId);
    this.outbox.send(RingFn.PROCJOIN, processBody(group.field, pid, Reason.JOIN));
    return {
      multicast: (parts, guarantee) => {
        setU32(head, LENGTH_AT, lengthOf(parts));
        return this.requestRoom!.multicast(RingFn.MCAST, [head, ...parts], guarantee);
      },
      leave: () => this.clientDisconnected(client),
    };
  }

  mayResumeAt(parent: number): boolean {
    const isWide = (connection: CpgConnection): boolean => this.wide.has(connection) && !this.left.has(connection);
    return this.cohort.includes(parent) || !this.membership.connections.some(isWide);
  }

  apply({ type, fn, body }: Entry): void {
    const { membership } = this;
    if (type === EntryType.CONFIRM) return this.outgoing.cameBack(body.u32(5), body.u32(9));
    if (type === EntryType.COHORT) {
      this.cohort = readCohort(body);
      return membership.table.named(readName(body))?.connections.forEach((connection) => this.wide.add(connection));
    }
    if (type === EntryType.COMPLETED) {
      membership.completed = readCompleted(body);
      return membership.announceRing();
    }
    const group = membership.table.open(readName(body));
    switch (type) {
      case EntryType.MESSAGE:
        return this.onMessage(group, body, fn);
      case EntryType.HOLD:
        return this.held(group, readHold(body));
      case EntryType.CHANGE: {
        const { joined, left } = readChange(body);
        for (const { nodeId, pid } of left) if (nodeId === this.nodeId) this.onLeave(group, pid);
        membership.change(group, joined, left);
        this.leaveStaleProcesses(group, joined);
        return this.endSkippedJoins(group, joined);
      }
      case EntryType.GROUP: {
        const processes = readGroup(body);
        this.followed.add(group);
        membership.replace(group, processes);
        return this.leaveStaleProcesses(group, processes);
      }
      case EntryType.LEFT:
        this.followed.delete(group);
        membership.replace(group, []);
        membership.table.close(group);
    }
  }

  /** The parent refused to multicast a message. If it was a join, the program is disconnected. */
  messageRefused(number: number, why: string): void {
    const message = this.outgoing.refused(number);
    if (message?.fn !== RingFn.PROCJOIN) return;
    const joining = subjectOf(message.fn, message.body);
    const group = this.membership.table.named(joining.name);
    const connection = group?.connections.find(({ pid, state }) => pid === joining.pid && state === 'join started');
    if (connection === undefined) return;
    this.endClient(connection, `process ${connection.pid} cannot join group ${group!.text}: ${why}`);
  }

  /** Forgets all groups and disconnects the programs that are in any. */
  restart(why: string): void {
    const { membership } = this;
    for (const { group } of [...membership.table.all]) {
      membership.replace(group, []);
      membership.table.close(group);
    }
    this.followed.clear();
    this.ended.clear();
    this.outbox.forget();
    for (const connection of membership.connections) {
      if (connection.group === undefined) continue;
      // The other members have seen the process leave, or will.
      membership.disconnect(connection);
      connection.client.end?.(new CsError('ERR_LIBRARY', why));
    }
  }

  override clientDisconnected(client: Client): void {
    const connection = this.membership.connection(client);
    if (connection?.group !== undefined) this.ended.add(nameOf(connection.group, connection.pid));
    super.clientDisconnected(client);
  }

  /** Only the parent knows the members of groups that this satellite is not in. */
  protected override findProcesses(...[name, found]: Parameters<FindProcesses>): void {
    const { table } = this.membership;
    const group = name && table.named(name);
    if (group !== undefined && this.followed.has(group)) return found(CsErrorCode.OK, table);
    const others = new ProcessTable();
    if (this.ask === undefined) return found(CsErrorCode.ERR_TRY_AGAIN, others);
    this.ask(Question.PROCESSES, name ?? new Uint8Array(0), (error, data) => {
      for (const process of readProcesses(MessageView.over(data))) {
        others.add(others.open(process.name), process.nodeId, process.pid);
      }
      found(error, others);
    });
  }

  private onMessage(group: Group, body: MessageView, fn: number): void {
    const message = readMessage(body, fn);
    if (message.nodeId === this.nodeId) this.outgoing.cameBack(message.run, message.number);
    this.deliverMessage(group, message.nodeId, message.pid, message.data, message.part);
  }

  private onLeave(group: Group, pid: number): void {
    this.ended.delete(nameOf(group, pid));
    for (const connection of group.connections) {
      if (connection.pid !== pid) continue;
      if (connection.state === 'leave started') this.left.add(connection);
      else if (connection.state === 'join completed') this.expel(connection, group);
    }
  }

  /** The ring has removed a process that did not ask to leave. Libraries treat their own leave as final and would wait forever. */
  private expel(connection: CpgConnection, group: Group): void {
    const text = `process ${connection.pid} was removed from group ${group.text}, as the cluster had declared this satellite gone, or has lost the node that sent for it to a wide group; connect and join again`;
    this.membership.disconnect(connection);
    this.endClient(connection, text);
  }

  /** A parent that is admitted to the wide order after a join never delivers that join, and the program would wait forever. */
  private endSkippedJoins(group: Group, joined: readonly ChangedProcess[]): void {
    for (const { nodeId, pid, reason } of joined) {
      if (nodeId !== this.nodeId || reason !== Reason.NODE_UP) continue;
      const connection = group.connections.find((one) => one.pid === pid && one.state === 'join started');
      if (connection === undefined || !this.wide.has(connection)) continue;
      const text = `the parent has missed the join of process ${pid} to group ${group.text}; connect and join again`;
      this.endClient(connection, text);
    }
  }

  private endClient({ client }: CpgConnection, text: string): void {
    this.log.log('warning', text);
    client.end?.(new CsError('ERR_LIBRARY', text));
  }

  /** Sends leaves for processes of this satellite that no longer exist, but that a node with stale state still lists. */
  private leaveStaleProcesses(group: Group, processes: readonly GroupProcess[]): void {
    for (const { nodeId, pid } of processes) {
      const isHere = group.connections.some((connection) => connection.pid === pid && !this.left.has(connection));
      const isKnown = isHere || this.ended.has(nameOf(group, pid));
      if (nodeId !== this.nodeId || isKnown) continue;
      this.ended.add(nameOf(group, pid));
      this.outbox.send(RingFn.PROCLEAVE, processBody(group.field, pid, Reason.PROCESS_DOWN));
    }
  }
}
