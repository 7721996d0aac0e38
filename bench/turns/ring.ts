import type { Clock, Timer } from '../../core/base/clock.js';
import { silentLogger } from '../../core/base/logger.js';
import { MessageView } from '../../core/base/message-view.js';
import type { PluginContext } from '../../core/host/plugin.js';
import type { Client, ServiceEngine, ServiceRing } from '../../core/host/service-engine.js';
import { RequestWriter } from '../../core/protocol/operations.js';
import type { Operation } from '../../core/protocol/operations.js';

interface Sent {
  readonly fn: number;
  readonly bytes: Uint8Array;
  readonly sender: number;
}

/** Timers that expire only when the ring runs them. */
class PassiveClock implements Clock {
  private readonly due = new Map<() => void, number>();

  now(): number {
    return performance.now();
  }

  timer(onExpiry: () => void): Timer {
    const { due } = this;
    return {
      start: (delayMs) => void due.set(onExpiry, delayMs),
      stop: () => void due.delete(onExpiry),
      get running() {
        return due.has(onExpiry);
      },
    };
  }

  /** Returns the timers that are due at once. */
  take(): (() => void)[] {
    const now = [...this.due].filter(([, delayMs]) => delayMs < 1).map(([run]) => run);
    for (const run of now) this.due.delete(run);
    return now;
  }
}

export interface LongestTurn {
  ms: number;
  what: string;
}

/** A client that reads all it is sent. */
export interface Program extends Client {
  readonly node: number;
  events: number;
}

/** Engines of one service on several nodes, without sockets. Measures the CPU time of each call into an engine. */
export class MeasuredRing {
  private readonly engines = new Map<number, ServiceEngine>();
  private readonly clocks = new Map<number, PassiveClock>();
  private readonly writer = new RequestWriter();
  private sides: readonly (readonly number[])[];
  private sent: Sent[] = [];
  private clients = 0;
  private calls = 0;
  private seq = 0;
  private turn: LongestTurn = { ms: 0, what: '' };

  constructor(nodes: readonly number[], create: (context: PluginContext) => ServiceEngine) {
    this.sides = [];
    for (const nodeId of nodes) {
      const clock = new PassiveClock();
      this.clocks.set(nodeId, clock);
      this.engines.set(nodeId, create(this.context(nodeId, clock)));
    }
  }

  /** The longest call since the last time. */
  longest(): LongestTurn {
    const { turn } = this;
    this.turn = { ms: 0, what: '' };
    return turn;
  }

  program(node: number): Program {
    const id = ++this.clients;
    const program = {
      id,
      pid: id,
      uid: 0,
      gid: 0,
      node,
      events: 0,
      respond: () => undefined,
      event: () => void program.events++,
    };
    this.engines.get(node)!.clientConnected?.(program);
    return program;
  }

  /** Returns the call's number. */
  ask<Q>(program: Program, operation: Operation<Q, unknown>, request: Q): number {
    const bytes = this.writer.encode(operation, ++this.calls, request).slice();
    const engine = this.engines.get(program.node)!;
    this.measure(`request ${operation.id}`, () => engine.requests![operation.id]!(program, MessageView.over(bytes)));
    this.deliver();
    return this.calls;
  }

  end(programs: readonly Program[]): void {
    for (const program of programs) {
      this.measure('disconnect', () => this.engines.get(program.node)!.clientDisconnected?.(program));
    }
    this.deliver();
  }

  /** Each side forms a ring, and synchronizes. Nodes that are in none are dead. */
  form(...sides: readonly (readonly number[])[]): void {
    const before = this.sides;
    this.sides = sides;
    this.seq += 4;
    for (const members of sides) {
      const ringId = { representative: members[0]!, seq: this.seq };
      const engines = members.map((node) => this.engines.get(node)!);
      const stayed = members.map((node) =>
        (before.find((side) => side.includes(node)) ?? [node]).filter((one) => members.includes(one)),
      );
      engines.forEach((engine, index) => {
        this.measure('transitional', () =>
          engine.configurationChanged?.({
            kind: 'transitional',
            ringId,
            members: stayed[index]!,
            left: [],
            joined: [],
          }),
        );
        this.measure('regular', () =>
          engine.configurationChanged?.({ kind: 'regular', ringId, members, left: [], joined: [] }),
        );
        this.measure('syncInit', () => engine.sync!.syncInit(stayed[index]!, members, ringId));
      });
      let sending = [...engines];
      while (sending.length > 0) {
        sending = sending.filter((engine) => !this.measure('syncProcess', () => engine.sync!.syncProcess()));
        this.deliver();
      }
      for (const engine of engines) this.measure('syncActivate', () => engine.sync!.syncActivate());
      this.deliver();
    }
  }

  /** Runs until no work is left. */
  private deliver(): void {
    for (;;) {
      const { sent } = this;
      this.sent = [];
      for (const { fn, bytes, sender } of sent) {
        const side = this.sides.find((members) => members.includes(sender)) ?? [];
        for (const node of side) {
          this.measure(`message ${fn}`, () => this.engines.get(node)!.messages[fn]!(MessageView.over(bytes), sender));
        }
      }
      const timers = [...this.clocks.values()].flatMap((clock) => clock.take());
      for (const expire of timers) this.measure('timer', expire);
      if (this.sent.length === 0 && timers.length === 0) return;
    }
  }

  private measure<T>(what: string, work: () => T): T {
    const begun = performance.now();
    const before = process.cpuUsage();
    const result = work();
    if (performance.now() - begun > this.turn.ms) {
      const { user, system } = process.cpuUsage(before);
      const ms = (user + system) / 1000;
      if (ms > this.turn.ms) this.turn = { ms, what };
    }
    return result;
  }

  private context(nodeId: number, clock: Clock): PluginContext {
    const ring: ServiceRing = {
      nodeId,
      synchronizing: false,
      canMulticast: () => true,
      whenRoom: () => undefined,
      multicast: (fn, parts) => {
        const length = parts.reduce((sum, part) => sum + part.length, 16);
        const bytes = new Uint8Array(length);
        new DataView(bytes.buffer).setInt32(8, length, true);
        let at = 16;
        for (const part of parts) {
          bytes.set(part, at);
          at += part.length;
        }
        this.sent.push({ fn, bytes, sender: nodeId });
        return true;
      },
    };
    return {
      nodeId,
      clock,
      ring,
      entropy: { below: (limit) => Math.floor(Math.random() * limit) },
      store: { load: () => undefined, save: () => undefined } as unknown as PluginContext['store'],
      machine: {
        name: `n${nodeId}`,
        address: `127.0.0.${nodeId}`,
        epochNs: () => BigInt(Date.now()) * 1_000_000n,
        bootNs: 1n,
      },
      log: silentLogger,
      settings: {},
      quorum: { quorate: true },
      capability: () => {
        throw new Error('there is none');
      },
    };
  }
}
