import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { endOf } from '../../core/platform/child-end.js';
import type { DaemonProcess } from '../ring/daemon-process.js';
import { UsageWatch } from '../ring/usage.js';

/** Bit masks of the flooding members. A single sender is the first member: the JGroups coordinator, its best case. */
const SENDERS = { one: 0b0010, all: 0b1110 } as const;
export type Senders = keyof typeof SENDERS;

/** Not the first member: a JGroups coordinator receives its own messages before any other member does. */
const PINGING = 2;
/** Seconds for the flood command to reach all members. */
const AHEAD = 0.15;
/** A member reports a missing message after 15 s, so one that is silent for longer has hung. */
const TIMEOUT_MS = 20_000;

type Answer = Readonly<Record<string, number | boolean>>;

/** A member process of any kind, with one command or reply per line (member.ts). */
export class Member {
  private readonly lines: AsyncIterator<string>;
  private complaints = '';

  /** The program has pipes for input, output and errors. */
  constructor(private readonly child: ChildProcess) {
    this.lines = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
    child.stderr!.on('data', (chunk: Buffer) => (this.complaints += chunk.toString()));
    // An exited member is detected by its missing reply.
    child.stdin!.on('error', () => undefined);
  }

  get pid(): number {
    return this.child.pid!;
  }

  tell(command: string): void {
    this.child.stdin!.write(`${command}\n`);
  }

  /** Rejects if the process exits or the timeout expires. */
  async answer(timeoutMs = TIMEOUT_MS): Promise<Answer> {
    const late = delay(timeoutMs, undefined, { ref: false });
    const line = await Promise.race([this.lines.next(), late]);
    if (line !== undefined && line.done !== true) return JSON.parse(line.value) as Answer;
    // Standard error is another pipe, which can end later.
    await Promise.race([endOf(this.child), late]);
    const what = line === undefined ? 'says nothing' : 'has ended';
    throw new Error(`a member ${what}: ${this.complaints.trim().split('\n').pop()}`);
  }

  end(): void {
    this.child.kill('SIGKILL');
  }
}

export interface Flood {
  /** Message size in bytes, at least 16. */
  readonly size: number;
  readonly senders: Senders;
  readonly warmSeconds: number;
  readonly seconds: number;
}

export interface Flooded {
  /** The read rate of the slowest member. */
  readonly messagesPerSecond: number;
  /** CPUs used by the members and the other given processes. */
  readonly processors: number;
  readonly otherProcessors: number;
}

/** Latency from send to self-delivery. */
export interface Pinged {
  readonly microsecondsP50: number;
  readonly microsecondsP99: number;
}

/** Controls all members of one group. */
export class MemberGroup {
  constructor(protected readonly members: readonly Member[]) {}

  /** Starts one member per daemon, passing its number and the member count. Resolves when all have joined. */
  static async beside(daemons: readonly DaemonProcess[], ...command: readonly string[]): Promise<MemberGroup> {
    const members = daemons.map(
      (daemon) => new Member(daemon.spawn(...command, `${daemon.host}`, `${daemons.length}`)),
    );
    const group = new MemberGroup(members);
    try {
      for (const member of members) await member.answer();
      return group;
    } catch (error) {
      group.end();
      throw error;
    }
  }

  /** Rejects if a message was lost, repeated or out of its sender's order. */
  async flood({ size, senders, warmSeconds, seconds }: Flood, others: readonly number[] = []): Promise<Flooded> {
    const start = Date.now() / 1000 + AHEAD;
    for (const member of this.members) member.tell(`F ${size} ${SENDERS[senders]} ${start} ${warmSeconds} ${seconds}`);
    await delay(1000 * (AHEAD + warmSeconds));
    using own = new UsageWatch(
      this.members.map(({ pid }) => pid),
      { mayExit: false },
    );
    using other = new UsageWatch(others, { mayExit: false });
    await delay(1000 * seconds);
    const [processors, otherProcessors] = [own.stop().processors, other.stop().processors];
    const answers = await this.answers();
    return { messagesPerSecond: Math.min(...answers.map(({ rate }) => Number(rate))), processors, otherProcessors };
  }

  /** One member sends `warm` unmeasured and then `count` measured messages, each after the previous one is delivered. */
  async ping(size: number, warm: number, count: number): Promise<Pinged> {
    for (const member of this.members) member.tell(`P ${size} ${PINGING} ${warm} ${count}`);
    const { p50, p99 } = (await this.answers())[PINGING - 1]!;
    return { microsecondsP50: Number(p50), microsecondsP99: Number(p99) };
  }

  end(): void {
    for (const member of this.members) member.end();
  }

  private async answers(): Promise<Answer[]> {
    const answers = await Promise.all(this.members.map((member) => member.answer()));
    if (answers.some(({ errors, drained }) => (errors ?? 0) !== 0 || drained === false)) {
      throw new Error(`a message was lost, repeated or out of order: ${JSON.stringify(answers)}`);
    }
    return answers;
  }
}
