import type { Clock, Logger } from 'chorale/sdk/engine';
import { concat } from 'chorale/sdk/library';
import { withName } from 'chorale/sdk/internal';
import { Fields, hasBit, numbers } from '../libcman/fields.js';
import { reply, type Packet } from '../libcman/packet.js';
import {
  Command,
  DEVICE_ID,
  Errno,
  ExtraFlag,
  MAX_AGENT_NAME,
  MAX_DEVICE_NAME,
  NodeState,
  PRIVILEGED,
  VERSION,
} from '../libcman/protocol.js';
import {
  encodeAddresses,
  encodeCluster,
  encodeExtra,
  encodeFence,
  encodeNode,
  encodeVersion,
  FENCE_BYTES,
  NODE_BYTES,
  type ExtraRecord,
  type NodeRecord,
} from '../libcman/records.js';
import type { CmanConfiguration } from '../model/configuration.js';
import { QuorumDevice } from '../model/device.js';
import type { Membership } from '../model/membership.js';
import { encodeFenceStatus, encodeReconfigure, KillReason, Notice, Parameter } from '../model/messages.js';
import type { CmanNode } from '../model/node-table.js';
import type { Count } from '../model/quorum.js';
import type { ConfigurationUpdates } from '../model/update.js';
import { DISK_PORT } from '../qdisk/program-output.js';
import type { DiskSupervisor } from '../qdisk/supervisor.js';
import type { RingLink } from '../ring-link.js';
import type { Barriers } from './barriers.js';
import type { Ports } from './ports.js';
import type { Program } from './program.js';
import { Refusal } from './refusal.js';
import type { Shutdown } from './shutdown.js';

const NAMES = new Map<number, string>(
  Object.entries(Command).map(([name, code]) => [code, name.toLowerCase().replaceAll('_', ' ')]),
);

export interface CommandDependencies {
  readonly clock: Clock;
  readonly log: Logger;
  readonly membership: Membership;
  readonly link: RingLink;
  readonly updates: ConfigurationUpdates;
  readonly ports: Ports;
  readonly barriers: Barriers;
  readonly shutdown: Shutdown;
  readonly programs: ReadonlySet<Program>;
  readonly disk: Pick<DiskSupervisor, 'pid' | 'giveWay'>;
  configuration(): CmanConfiguration;
  /** The node has been on a ring. */
  hasRing(): boolean;
  addressesOf(nodeId: number): readonly Uint8Array[];
  multicastAddress(): Uint8Array;
  /** Ends the daemon before it is on a ring. */
  end(cause: string): void;
  nowUs(): bigint;
}

/** A status, a status with data, or undefined if the reply comes later or never. */
type Answer = number | readonly [status: number, body: Uint8Array] | undefined;

/** Large enough for the fixed-size body of any command. */
const BODY_BYTES = NODE_BYTES;
const THIS_NODE = 0;
/** Raw numbers, not errno values, of SET_VERSION. */
const OLDER = -1;
const NOT_RELOADED = -2;

/** Handles libcman's commands. */
export class Commands {
  /** Commands that need a ring, and their error without one. */
  private readonly onRing = new Map<number, 'ENOENT' | 'ENOTCONN'>([
    ...[
      Command.SET_EXPECTED_VOTES,
      Command.IS_LISTENING,
      Command.GET_ALL_MEMBERS,
      Command.SET_VERSION,
      Command.KILL_NODE,
      Command.GET_NODE,
      Command.GET_EXTRA_INFO,
      Command.BARRIER,
      Command.GET_NODE_EXTRA,
    ].map((command) => [command, 'ENOENT'] as const),
    [Command.SET_VOTES, 'ENOTCONN'],
    [Command.REGISTER_DEVICE, 'ENOTCONN'],
  ]);
  /** Programs poll, so their requests would otherwise fill the blackbox, which keeps all debug lines. */
  private logsRequests = false;

  constructor(private readonly dependencies: CommandDependencies) {}

  /** Executes a request and replies. */
  do(program: Program, request: Packet): void {
    const { command } = request;
    try {
      const answer = this.answer(program, request);
      if (answer === undefined) return;
      program.write(typeof answer === 'number' ? reply(command, answer) : reply(command, ...answer));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // A client would mistake a reply to DATA for data, and expects none; SHUTDOWN_REPLY never has one.
      if (command !== Command.DATA && command !== Command.SHUTDOWN_REPLY) program.write(reply(command, error.status));
    }
  }

  private answer(program: Program, { command, flags, body: bytes, isKnown }: Packet): Answer {
    const { membership, link, ports, barriers, shutdown, programs, configuration, hasRing } = this.dependencies;
    const { nodes, own } = membership;
    if (!isKnown || !NAMES.has(command)) throw new Refusal('EINVAL');
    if ((command & PRIVILEGED) !== 0 && !program.mayCommand) throw new Refusal('EPERM');
    const name = NAMES.get(command)!;
    // A quorum device polls all the time.
    if ((command & PRIVILEGED) !== 0 && command !== Command.POLL_DEVICE)
      this.dependencies.log.log('notice', `Administrative call by ${program.caller}: cman: ${name}`);
    else if (this.logsRequests) this.dependencies.log.log('debug', `Request by ${program.caller}: ${name}`);
    const missing = this.onRing.get(command);
    if (missing !== undefined && !hasRing()) throw new Refusal(missing);
    const body = new Fields(BODY_BYTES, bytes);
    // Most commands have one argument.
    const argument = body.i32(0);
    switch (command) {
      // Queries
      case Command.IS_QUORATE:
        return Number(membership.isQuorate);
      case Command.IS_ACTIVE:
        return 1;
      case Command.IS_LISTENING:
        return Number(this.isListening(this.known(body.i32(4), 'ENOENT'), body.u8(0)));
      case Command.GET_JOIN_COUNT:
        return programs.size;
      case Command.GET_NODE_COUNT:
        return nodes.all.length;
      case Command.GET_VERSION:
        return [0, encodeVersion(configuration().version)];
      case Command.GET_ALL_MEMBERS:
        return this.allMembers();
      case Command.GET_NODE:
        return [0, encodeNode(this.recordFor(body))];
      case Command.GET_NODE_EXTRA: {
        const { state, votes, expectedVotes, leaveReason } = this.known(argument, 'EINVAL');
        return [0, numbers(argument, state, votes, expectedVotes, leaveReason)];
      }
      case Command.GET_CLUSTER: {
        const { clusterName, clusterId } = configuration();
        return [0, encodeCluster({ name: clusterName, id: clusterId, generation: membership.ringId.seq })];
      }
      case Command.GET_EXTRA_INFO:
        return [0, encodeExtra(this.extra())];
      case Command.GET_NODE_ADDRESSES: {
        const { id, state } = this.known(argument, 'EINVAL');
        return [0, encodeAddresses(state === NodeState.MEMBER ? this.dependencies.addressesOf(id) : [])];
      }
      case Command.GET_FENCE_INFO: {
        const { id, fencing } = this.known(argument, 'EINVAL');
        return [0, encodeFence(id, fencing)];
      }

      // Changes
      case Command.SET_EXPECTED_VOTES:
        if (membership.disallowed.length > 0) throw new Refusal('EINVAL');
        this.checkQuorum(membership.quorumWith({ expectedVotes: body.u32(0) }));
        return this.announce(program, command, Parameter.EXPECTED_VOTES, own.id, body.u32(0));
      case Command.SET_VOTES: {
        const node = this.known(argument, 'ENOENT');
        const votes = body.i32(4);
        if (votes < 0 || votes > 255) throw new Refusal('EINVAL');
        this.checkQuorum(membership.quorumWith({ votesOf: [node.id, votes] }));
        return this.announce(program, command, Parameter.NODE_VOTES, node.id, votes);
      }
      case Command.SET_VERSION:
        return this.setVersion(body, program);
      case Command.KILL_NODE: {
        const node = nodes.get(argument);
        if (node?.state !== NodeState.MEMBER && node?.state !== NodeState.DISALLOWED) throw new Refusal('EINVAL');
        membership.kill(node, KillReason.BY_COMMAND);
        return 0;
      }
      case Command.LEAVE_CLUSTER:
        if (hasRing()) shutdown.leave(argument & 0xf);
        else this.dependencies.end('a program asked cman to leave before it was on a ring');
        return 0;
      case Command.TRY_SHUTDOWN:
        return void shutdown.ask(program, argument);
      case Command.SET_DIRTY:
        own.isDirty = true;
        return 0;
      case Command.SET_DEBUG_LOG:
        this.logsRequests = argument > 0;
        this.dependencies.log.setDebug?.(argument > 0);
        return 0;
      case Command.UPDATE_FENCE_INFO: {
        const agent = body.text(16, FENCE_BYTES - 16);
        if (agent.length > MAX_AGENT_NAME) throw new Refusal('EINVAL');
        link.send(encodeFenceStatus(this.known(argument, 'EINVAL').id, true, body.u64(8), agent));
        return 0;
      }

      // The quorum device
      case Command.REGISTER_DEVICE:
      case Command.UPDATE_DEVICE:
        return this.setDevice(program, body.text(4, BODY_BYTES - 4), argument, command === Command.REGISTER_DEVICE);
      case Command.UNREGISTER_DEVICE:
        if (this.device.isUp) throw new Refusal('EBUSY');
        this.device.close();
        membership.device = undefined;
        return 0;
      case Command.POLL_DEVICE: {
        // libcman sends only the first number.
        const choice = body.u32(8) > 0 ? { master: body.u32(4), validMs: body.u32(8) } : undefined;
        this.device.polled(argument !== 0, configuration().devicePollMs, choice);
        return 0;
      }

      // Notifications, and messaging between clients
      case Command.NOTIFY:
        if (!program.mayListen) throw new Refusal('EINVAL');
        if (!program.listens) shutdown.joined(program);
        program.listens = true;
        return 0;
      case Command.REMOVE_NOTIFY:
        program.listens = false;
        shutdown.answered(program, true);
        return 0;
      case Command.START_CONFCHG:
      case Command.STOP_CONFCHG:
        program.followsRing = command === Command.START_CONFCHG && program.mayListen;
        return 0;
      case Command.SHUTDOWN_REPLY:
        return void shutdown.answered(program, argument !== 0);
      case Command.BIND:
        if (body.u32(0) === DISK_PORT && this.givesWayTo(program)) return undefined;
        ports.bind(program, body.u32(0));
        return 0;
      case Command.DATA:
        return void ports.send(program, argument, body.u32(4), flags, bytes.subarray(8));
      case Command.BARRIER:
        return barriers.request(program, body);
    }
    throw new Refusal('EINVAL');
  }

  private extra(): ExtraRecord {
    const { membership, shutdown, ports, configuration, addressesOf, multicastAddress } = this.dependencies;
    const { own, nodes, totalVotes, expectedVotes, quorum } = membership;
    const { twoNode, refusesDirty } = configuration();
    const flags =
      (twoNode ? ExtraFlag.TWO_NODE : 0) |
      (membership.isMisconfigured ? ExtraFlag.ERROR : 0) |
      (shutdown.isAsked ? ExtraFlag.SHUTDOWN : 0) |
      (membership.disallowed.length > 0 ? ExtraFlag.DISALLOWED : 0) |
      (own.isDirty ? ExtraFlag.DIRTY : 0) |
      (refusesDirty ? ExtraFlag.DISALLOWED_MODE : 0);
    const counts = { votes: own.votes, totalVotes, expectedVotes, quorum, members: nodes.members.length };
    const addresses = addressesOf(own.id);
    const multicast = addresses.map(multicastAddress);
    return { ...counts, state: own.state, flags, ports: ports.bitmap, multicast, addresses };
  }

  private isListening(node: CmanNode, port: number): boolean {
    const { membership, ports, link } = this.dependencies;
    const bitmap = node === membership.own ? ports.bitmap : node.ports;
    if (node.state !== NodeState.MEMBER) throw new Refusal('ENOTCONN');
    if (bitmap !== undefined) return hasBit(bitmap, port);
    link.send(Uint8Array.of(Notice.PORT_ENQUIRY), node.id);
    throw new Refusal('EBUSY');
  }

  /**
   * A site's qdiskd, or its own `chorale qdisk run`, starts after the daemon's instance. That one ends, and the caller then gets the
   * port. The votes are missing meanwhile, so the daemon keeps a disk that its quorum needs.
   */
  private givesWayTo(program: Program): boolean {
    const { disk, ports, membership, programs } = this.dependencies;
    const { device, isQuorate, totalVotes, quorum } = membership;
    const holder = ports.bound.get(DISK_PORT);
    if (holder?.pid === undefined || holder.pid !== disk.pid || holder === program) return false;
    // Only root and its group can open libcman's socket.
    const isTrusted = program.mayListen && (program.pid === undefined || program.mayCommand);
    if (!isTrusted || (isQuorate && device?.isUp === true && totalVotes - device.votes < quorum)) return false;
    disk.giveWay(() => {
      ports.release(holder);
      if (programs.has(program))
        this.do(program, { command: Command.BIND, flags: 0, body: numbers(DISK_PORT), isKnown: true });
    });
    return true;
  }

  private get device(): QuorumDevice {
    const { device } = this.dependencies.membership;
    if (device === undefined) throw new Refusal('EINVAL');
    return device;
  }

  private setDevice(program: Program, name: string, votes: number, registers: boolean): Answer {
    const { membership, clock, nowUs } = this.dependencies;
    if (name.length > MAX_DEVICE_NAME || votes < 0) throw new Refusal('EINVAL');
    if (registers) {
      if (membership.device !== undefined && membership.device.name !== name) throw new Refusal('EBUSY');
      if (membership.nodes.named(name) !== undefined) throw new Refusal('EALREADY');
      const changed = (cause: string): void => membership.deviceChanged(cause, false);
      membership.device ??= new QuorumDevice(name, votes, nowUs(), clock, changed);
      membership.hasHadDevice = true;
    }
    const { device } = this;
    const changesTotal = device.isUp && votes !== device.votes;
    if (registers || device.name !== name) device.keeper = program;
    device.name = name;
    device.votes = votes;
    if (changesTotal) membership.deviceChanged(`the quorum device ${name} has ${votes} votes`, true);
    return 0;
  }

  /** Refuses a change that would lose quorum, or allow a split brain. */
  private checkQuorum({ quorum, total }: Count): void {
    const isTwoNode = this.dependencies.configuration().twoNode;
    if (quorum > total || (!isTwoNode && quorum < total / 2)) throw new Refusal('EINVAL');
  }

  /** Multicasts a change, and replies when it has been delivered on this node. */
  private announce(program: Program, command: number, parameter: number, nodeId: number, value: number): undefined {
    const { membership, link } = this.dependencies;
    const ring = membership.messageRing;
    link.sendSafe(encodeReconfigure(parameter, nodeId, value, ring));
    link.whenDone(() => program.write(reply(command, ring === membership.messageRing ? 0 : -Errno.EAGAIN)));
  }

  private setVersion(body: Fields, program: Program): Answer {
    const { major, minor, patch } = VERSION;
    if (body.u32(0) !== major || body.u32(4) !== minor || body.u32(8) !== patch) throw new Refusal('EINVAL');
    const wanted = body.u32(12);
    const { version: running } = this.dependencies.configuration();
    if (wanted !== 0 && wanted === running) return 0;
    if (wanted !== 0 && wanted < running) return OLDER;
    const { updates, configuration, membership, log } = this.dependencies;
    updates.request((problem) => {
      if (configuration().version <= running) problem ??= `its config_version is not above ${running}: raise it`;
      // libcman's reply has no room for the cause.
      if (problem !== undefined)
        log.log('warning', `node ${withName(membership.own.id, log)} has not reloaded its configuration: ${problem}`);
      program.write(reply(Command.SET_VERSION, problem === undefined ? 0 : NOT_RELOADED));
    });
    return undefined;
  }

  private known(id: number, missing: 'EINVAL' | 'ENOENT'): CmanNode {
    const { nodes, own } = this.dependencies.membership;
    const node = id === THIS_NODE ? own : nodes.get(id);
    if (node === undefined) throw new Refusal(missing);
    return node;
  }

  private allMembers(): Answer {
    const { nodes, device } = this.dependencies.membership;
    const records = [...nodes.all.map((node) => this.recordOf(node)), ...(device ? [recordOfDevice(device)] : [])];
    return [records.length, concat(records.map(encodeNode))];
  }

  private recordFor(body: Fields): NodeRecord {
    const { nodes, device } = this.dependencies.membership;
    const id = body.i32(4);
    const name = body.text(24, 255);
    if (id === DEVICE_ID) {
      if (device === undefined) throw new Refusal('ENOENT');
      return recordOfDevice(device);
    }
    const node = name === '' ? this.known(id, 'ENOENT') : nodes.named(name);
    if (node === undefined) throw new Refusal('ENOENT');
    return this.recordOf(node);
  }

  private recordOf(node: CmanNode): NodeRecord {
    const isSelf = node === this.dependencies.membership.own;
    return { ...node, isSelf, address: this.dependencies.addressesOf(node.id)[0] };
  }
}

function recordOfDevice({ name, votes, state, registeredUs }: QuorumDevice): NodeRecord {
  const rest = { isSelf: false, leaveReason: 0, incarnation: 0, address: undefined };
  return { id: 0, name, votes, state, joinedUs: registeredUs, ...rest };
}
