import type { Clock } from 'chorale/sdk/engine';
import { Fields } from '../libcman/fields.js';
import { reply } from '../libcman/packet.js';
import type { Packet } from '../libcman/packet.js';
import {
  MAX_AGENT_NAME,
  Command,
  DEVICE_ID,
  MAX_DEVICE_NAME,
  ExtraFlag,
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
} from '../libcman/records.js';
import type { NodeRecord } from '../libcman/records.js';
import type { CmanConfiguration } from '../model/configuration.js';
import { QuorumDevice } from '../model/device.js';
import type { Membership } from '../model/membership.js';
import { encodeFenceStatus, encodeLeave, encodeReconfigure, KillReason, Notice, Parameter } from '../model/messages.js';
import type { CmanNode } from '../model/node-table.js';
import type { Barriers } from './barriers.js';
import type { Ports } from './ports.js';
import type { Program } from './program.js';
import { Refusal } from './refusal.js';
import type { Shutdown } from './shutdown.js';

export interface CommandDependencies {
  readonly clock: Clock;
  readonly membership: Membership;
  readonly ports: Ports;
  readonly barriers: Barriers;
  readonly shutdown: Shutdown;
  readonly programs: ReadonlySet<Program>;
  configuration(): CmanConfiguration;
  /** The node has been on a ring. */
  hasRing(): boolean;
  addressesOf(nodeId: number): readonly Uint8Array[];
  multicastAddress(): Uint8Array;
  send(body: Uint8Array, target?: number): void;
  /** Multicasts with safe delivery. */
  sendSafe(body: Uint8Array): void;
  /** Calls back when all messages sent so far have been delivered on this node. */
  whenDone(done: () => void): void;
  /** Reloads the configuration on all nodes or none; `done` receives any error. */
  reload(done: (problem?: string) => void): void;
  /** Ends the daemon before it is on a ring. */
  end(cause: string): void;
  nowUs(): bigint;
}

/** A status, a status with data, or undefined if the reply comes later or never. */
type Answer = number | readonly [status: number, body: Uint8Array] | undefined;
type Handler = (body: Fields, program: Program, packet: Packet) => Answer;

/** Large enough for the fixed-size body of any command. */
const BODY_BYTES = NODE_BYTES;
const THIS_NODE = 0;
/** Raw numbers, not errno values, of SET_VERSION. */
const OLDER = -1;
const NOT_RELOADED = -2;

/** Handles libcman's commands. */
export class Commands {
  private readonly handlers: ReadonlyMap<number, Handler>;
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

  constructor(private readonly dependencies: CommandDependencies) {
    this.handlers = new Map([...this.queries(), ...this.changes(), ...this.messaging()]);
  }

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

  private answer(program: Program, request: Packet): Answer {
    const handler = request.isKnown ? this.handlers.get(request.command) : undefined;
    if (handler === undefined) throw new Refusal('EINVAL');
    if ((request.command & PRIVILEGED) !== 0 && !program.mayCommand) throw new Refusal('EPERM');
    const missing = this.onRing.get(request.command);
    if (missing !== undefined && !this.dependencies.hasRing()) throw new Refusal(missing);
    return handler(new Fields(BODY_BYTES, request.body), program, request);
  }

  private queries(): [number, Handler][] {
    const { membership, ports, programs, shutdown } = this.dependencies;
    const { nodes, own } = membership;
    return [
      [Command.IS_QUORATE, () => Number(membership.isQuorate)],
      [Command.IS_ACTIVE, () => 1],
      [Command.GET_JOIN_COUNT, () => programs.size],
      [Command.GET_NODE_COUNT, () => nodes.all.length],
      [Command.GET_VERSION, () => [0, encodeVersion(this.dependencies.configuration().version)]],
      [Command.GET_ALL_MEMBERS, () => this.allMembers()],
      [Command.GET_NODE, (body) => [0, encodeNode(this.recordFor(body))]],
      [
        Command.GET_NODE_EXTRA,
        (body) => {
          const id = body.i32(0);
          const { state, votes, expectedVotes, leaveReason } = this.known(id, 'EINVAL');
          const extra = new Fields(20).set32(0, id).set32(4, state).set32(8, votes);
          return [0, extra.set32(12, expectedVotes).set32(16, leaveReason).bytes];
        },
      ],
      [
        Command.GET_CLUSTER,
        () => {
          const { clusterName, clusterId } = this.dependencies.configuration();
          return [0, encodeCluster({ name: clusterName, id: clusterId, generation: membership.ringId.seq })];
        },
      ],
      [
        Command.GET_EXTRA_INFO,
        () => {
          const { twoNode, refusesDirty } = this.dependencies.configuration();
          const flags =
            (twoNode ? ExtraFlag.TWO_NODE : 0) |
            (membership.isMisconfigured ? ExtraFlag.ERROR : 0) |
            (shutdown.isAsked ? ExtraFlag.SHUTDOWN : 0) |
            (membership.disallowed.length > 0 ? ExtraFlag.DISALLOWED : 0) |
            (own.isDirty ? ExtraFlag.DIRTY : 0) |
            (refusesDirty ? ExtraFlag.DISALLOWED_MODE : 0);
          const addresses = this.dependencies.addressesOf(own.id);
          const extra = {
            state: own.state,
            flags,
            votes: own.votes,
            totalVotes: membership.totalVotes,
            expectedVotes: membership.expectedVotes,
            quorum: membership.quorum,
            members: nodes.members.length,
            ports: ports.bitmap,
            multicast: addresses.map(() => this.dependencies.multicastAddress()),
            addresses,
          };
          return [0, encodeExtra(extra)];
        },
      ],
      [
        Command.GET_NODE_ADDRESSES,
        (body) => {
          const { id, state } = this.known(body.i32(0), 'EINVAL');
          return [0, encodeAddresses(state === NodeState.MEMBER ? this.dependencies.addressesOf(id) : [])];
        },
      ],
      [
        Command.GET_FENCE_INFO,
        (body) => {
          const { id, fencing } = this.known(body.i32(0), 'EINVAL');
          return [0, encodeFence({ nodeId: id, ...fencing })];
        },
      ],
      [
        Command.IS_LISTENING,
        (body) => {
          const node = this.known(body.i32(4), 'ENOENT');
          const port = body.u8(0);
          const map = node === own ? ports.bitmap : node.ports;
          if (node.state !== NodeState.MEMBER) throw new Refusal('ENOTCONN');
          if (map !== undefined) return (map[port >> 3]! >> (port & 7)) & 1;
          this.dependencies.send(Uint8Array.of(Notice.PORT_ENQUIRY), node.id);
          throw new Refusal('EBUSY');
        },
      ],
    ];
  }

  private changes(): [number, Handler][] {
    const { membership, shutdown } = this.dependencies;
    const { nodes, own } = membership;
    return [
      [
        Command.SET_EXPECTED_VOTES,
        (body, program) => {
          const votes = body.u32(0);
          if (membership.disallowed.length > 0) throw new Refusal('EINVAL');
          this.checkQuorum(membership.quorumWith({ expectedVotes: votes }));
          return this.announce(program, Command.SET_EXPECTED_VOTES, Parameter.EXPECTED_VOTES, own.id, votes);
        },
      ],
      [
        Command.SET_VOTES,
        (body, program) => {
          const node = this.known(body.i32(0), 'ENOENT');
          const votes = body.i32(4);
          if (votes < 0 || votes > 255) throw new Refusal('EINVAL');
          this.checkQuorum(membership.quorumWith({ votesOf: [node.id, votes] }));
          return this.announce(program, Command.SET_VOTES, Parameter.NODE_VOTES, node.id, votes);
        },
      ],
      [Command.SET_VERSION, (body, program) => this.setVersion(body, program)],
      [
        Command.KILL_NODE,
        (body) => {
          const node = nodes.get(body.i32(0));
          const isHere = node?.state === NodeState.MEMBER || node?.state === NodeState.DISALLOWED;
          if (node === undefined || !isHere) throw new Refusal('EINVAL');
          membership.kill(node, KillReason.BY_COMMAND);
          return 0;
        },
      ],
      [
        Command.LEAVE_CLUSTER,
        (body) => {
          if (this.dependencies.hasRing()) this.dependencies.send(encodeLeave(body.i32(0) & 0xf));
          else this.dependencies.end('a program asked cman to leave before it was on a ring');
          return 0;
        },
      ],
      [
        Command.TRY_SHUTDOWN,
        (body, program) => {
          shutdown.ask(program, body.i32(0));
          return undefined;
        },
      ],
      [
        Command.SET_DIRTY,
        () => {
          own.isDirty = true;
          return 0;
        },
      ],
      // The log follows logging.debug of the configuration.
      [Command.SET_DEBUG_LOG, () => 0],
      [
        Command.UPDATE_FENCE_INFO,
        (body) => {
          const node = this.known(body.i32(0), 'EINVAL');
          const agent = body.text(16, FENCE_BYTES - 16);
          if (agent.length > MAX_AGENT_NAME) throw new Refusal('EINVAL');
          this.dependencies.send(encodeFenceStatus(node.id, true, body.u64(8), agent));
          return 0;
        },
      ],
      ...this.deviceCommands(),
    ];
  }

  private deviceCommands(): [number, Handler][] {
    const { membership, clock } = this.dependencies;
    const device = (): QuorumDevice => {
      if (membership.device === undefined) throw new Refusal('EINVAL');
      return membership.device;
    };
    const named = (body: Fields): readonly [string, number] => {
      const name = body.text(4, BODY_BYTES - 4);
      if (name.length > MAX_DEVICE_NAME || body.i32(0) < 0) throw new Refusal('EINVAL');
      return [name, body.i32(0)];
    };
    const count = (votes: number): void => {
      const { isUp, name, votes: before } = device();
      device().votes = votes;
      if (isUp && votes !== before) membership.deviceChanged(`the quorum device ${name} has ${votes} votes`, true);
    };
    return [
      [
        Command.REGISTER_DEVICE,
        (body, program) => {
          const [name, votes] = named(body);
          if (membership.device !== undefined && membership.device.name !== name) throw new Refusal('EBUSY');
          if (membership.nodes.named(name) !== undefined) throw new Refusal('EALREADY');
          const changed = (cause: string): void => membership.deviceChanged(cause, false);
          membership.device ??= new QuorumDevice(name, votes, this.dependencies.nowUs(), clock, changed);
          device().keeper = program;
          count(votes);
          return 0;
        },
      ],
      [
        Command.UPDATE_DEVICE,
        (body, program) => {
          const [name, votes] = named(body);
          if (device().name !== name) device().keeper = program;
          device().name = name;
          count(votes);
          return 0;
        },
      ],
      [
        Command.UNREGISTER_DEVICE,
        () => {
          if (device().isUp) throw new Refusal('EBUSY');
          device().close();
          membership.device = undefined;
          return 0;
        },
      ],
      [
        Command.POLL_DEVICE,
        (body) => {
          device().polled(body.i32(0) !== 0, this.dependencies.configuration().devicePollMs);
          return 0;
        },
      ],
    ];
  }

  /** Notifications, and messaging between clients. */
  private messaging(): [number, Handler][] {
    const { ports, shutdown, barriers } = this.dependencies;
    return [
      [
        Command.NOTIFY,
        (_, program) => {
          if (!program.mayListen) throw new Refusal('EINVAL');
          if (!program.listens) shutdown.joined(program);
          program.listens = true;
          return 0;
        },
      ],
      [
        Command.REMOVE_NOTIFY,
        (_, program) => {
          program.listens = false;
          shutdown.answered(program, true);
          return 0;
        },
      ],
      [Command.START_CONFCHG, (_, program) => follow(program, true)],
      [Command.STOP_CONFCHG, (_, program) => follow(program, false)],
      [
        Command.SHUTDOWN_REPLY,
        (body, program) => {
          shutdown.answered(program, body.i32(0) !== 0);
          return undefined;
        },
      ],
      [
        Command.BIND,
        (body, program) => {
          ports.bind(program, body.u32(0));
          return 0;
        },
      ],
      [
        Command.DATA,
        (body, program, { flags, body: raw }) => {
          ports.send(program, body.i32(0), body.u32(4), flags, raw.subarray(8));
          return undefined;
        },
      ],
      [Command.BARRIER, (body, program) => barriers.request(program, body)],
    ];
  }

  /** Refuses a change that would lose quorum, or allow a split brain. */
  private checkQuorum({ quorum, total }: { readonly quorum: number; readonly total: number }): void {
    const isTwoNode = this.dependencies.configuration().twoNode;
    if (quorum > total || (!isTwoNode && quorum < total / 2)) throw new Refusal('EINVAL');
  }

  /** Multicasts a change, and replies when it has been delivered on this node. */
  private announce(program: Program, command: number, parameter: number, nodeId: number, value: number): undefined {
    const { dependencies } = this;
    const { membership } = dependencies;
    const ring = membership.messageRing;
    dependencies.sendSafe(encodeReconfigure(parameter, nodeId, value, ring));
    dependencies.whenDone(() =>
      program.write(reply(command, ring === membership.messageRing ? 0 : new Refusal('EAGAIN').status)),
    );
  }

  private setVersion(body: Fields, program: Program): Answer {
    const { major, minor, patch } = VERSION;
    if (body.u32(0) !== major || body.u32(4) !== minor || body.u32(8) !== patch) throw new Refusal('EINVAL');
    const wanted = body.u32(12);
    const { version: running } = this.dependencies.configuration();
    if (wanted !== 0 && wanted === running) return 0;
    if (wanted !== 0 && wanted < running) return OLDER;
    this.dependencies.reload((problem) => {
      const isNewer = problem === undefined && this.dependencies.configuration().version > running;
      program.write(reply(Command.SET_VERSION, isNewer ? 0 : NOT_RELOADED));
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
    const all = new Fields(NODE_BYTES * records.length);
    records.forEach((record, i) => all.set(NODE_BYTES * i, encodeNode(record)));
    return [records.length, all.bytes];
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

function follow(program: Program, followsRing: boolean): number {
  program.followsRing = followsRing && program.mayListen;
  return 0;
}

function recordOfDevice({ name, votes, state, registeredUs }: QuorumDevice): NodeRecord {
  const rest = { isSelf: false, leaveReason: 0, incarnation: 0, address: undefined };
  return { id: 0, name, votes, state, joinedUs: registeredUs, ...rest };
}
