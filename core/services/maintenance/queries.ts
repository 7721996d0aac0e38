import { BELOW_WRAP, nextNumber } from '../../base/counters.js';
import type { Clock, Timer } from '../../base/clock.js';
import { nodeList, type NodeNames } from '../../base/node-list.js';
import type { Departure, ServiceAnswer } from '../../host/contract/departure.js';
import { MAINTENANCE } from './contract.js';
import type { Members } from './members.js';
import type { Query, Reply } from './messages.proto.js';
import { answersIn } from './stored-states.js';

const ANSWER_MS = 5000;

export const RING_CHANGES = 'the membership is changing';

interface Pending {
  readonly departure: Departure;
  readonly done: (answers: readonly ServiceAnswer[]) => void;
  /** The members whose answers do not count. */
  readonly ignored: readonly number[];
  readonly timer: Timer;
  readonly replies: Map<number, Reply>;
}

/** This node's questions to all members. A new ring is asked again. */
export class Queries {
  private readonly pending = new Map<number, Pending>();
  private lastId = BELOW_WRAP;

  constructor(
    private readonly clock: Clock,
    private readonly members: Members,
    private readonly names: NodeNames,
    private readonly send: (query: Query) => void,
  ) {}

  ask(departure: Departure, done: Pending['done'], ignored: readonly number[] = []): void {
    const id = (this.lastId = nextNumber(this.lastId, this.pending));
    const pending: Pending = {
      departure,
      done,
      ignored,
      replies: new Map(),
      timer: this.clock.timer(() => this.expire(id)),
    };
    pending.timer.start(ANSWER_MS);
    this.pending.set(id, pending);
    if (this.members.isStable) this.multicast(id, pending);
  }

  repeat(): void {
    for (const [id, pending] of this.pending) this.multicast(id, pending);
  }

  onReply(reply: Reply, sender: number): void {
    const { id } = reply;
    const pending = this.pending.get(id);
    if (pending === undefined || !this.members.isStable) return;
    pending.replies.set(sender, reply);
    if (this.silent(pending).length > 0) return;
    this.finish(
      id,
      answersIn([...pending.replies].flatMap(([node, one]) => (pending.ignored.includes(node) ? [] : one))),
    );
  }

  failAll(obstacle: string): void {
    for (const id of [...this.pending.keys()]) this.finish(id, [{ service: MAINTENANCE, obstacle }]);
  }

  private multicast(id: number, { departure: { nodes, kind, stopping = [] }, replies }: Pending): void {
    replies.clear();
    this.send({ ring: this.members.ring, id, kind, nodes: [...nodes], stopping: [...stopping] });
  }

  private silent({ replies }: Pending): number[] {
    return [...this.members.states.keys()].filter((node) => !replies.has(node));
  }

  private expire(id: number): void {
    const silence = `there is no answer from ${nodeList(this.silent(this.pending.get(id)!), this.names)}`;
    this.finish(id, [{ service: MAINTENANCE, obstacle: this.members.isStable ? silence : RING_CHANGES }]);
  }

  private finish(id: number, answers: readonly ServiceAnswer[]): void {
    const { timer, done } = this.pending.get(id)!;
    this.pending.delete(id);
    timer.stop();
    done(answers);
  }
}

/** The answers if the nodes in `gone` stop too. They will return, so an obstacle that they cause is not permanent. */
export function answersWithout(
  gone: readonly number[],
  departure: Departure,
  names: NodeNames,
  check: (departure: Departure) => readonly ServiceAnswer[],
): readonly ServiceAnswer[] {
  const { nodes, kind, stopping = [] } = departure;
  const others = gone.filter((node) => !nodes.includes(node));
  const alone = check(departure);
  if (others.length === 0 || alone.some(({ isPermanent }) => isPermanent)) return alone;
  const all =
    kind === 'removal' ? { nodes, kind, stopping: [...stopping, ...others] } : { nodes: [...nodes, ...others], kind };
  const obstacle = `it needs ${nodeList(others, names)}, which must first return from maintenance`;
  return check(all).map((answer) => (answer.isPermanent ? { ...answer, obstacle, isPermanent: false } : answer));
}
