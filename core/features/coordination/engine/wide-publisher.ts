import { withName } from '../../../base/node-list.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import { WideTopicMessage, type TopicMessage } from '../protocol/topics.proto.js';
import type { Nothing } from '../../../client/protocol/operations.js';
import { ClusterError } from '../../../client/protocol/sessions.js';
import type { Connection, OpenCall } from '../../../replication/sessions/part.js';
import type { WideTopics } from '../../rings/wide/topics.js';
import { limitExceeded } from '../protocol/values.js';

/** The most that one client's unsent messages may take of the node's memory. The client library stays below it. */
const MAX_WAITING_BYTES = 16 * 1024 * 1024;
/** The estimated memory of a waiting message without its bytes. */
const MESSAGE_BYTES = 256;

const encoder = new TextEncoder();

interface Publication {
  readonly number: number;
  readonly bytes: Uint8Array;
  readonly call: OpenCall<Nothing>;
}

/** Carries the topics that span rings. A call is answered when its message has come back, in the order of all rings. */
export class WidePublisher {
  private readonly waiting = new Set<Publication>();
  private readonly waitingBytes = new WeakMap<Connection, number>();
  private readonly sent = new Map<number, OpenCall<Nothing>>();
  /** It begins at random, because messages of this node's previous engine may still be on their way. */
  private lastNumber: number;
  private isBlocked = false;

  constructor(
    private readonly topics: WideTopics,
    private readonly context: PluginContext,
    private readonly deliver: (message: TopicMessage) => void,
  ) {
    this.lastNumber = context.entropy.below(2 ** 24) * 2 ** 24;
    topics.listen({ message: (data, sender) => this.onMessage(data, sender) });
  }

  /** Returns false if the topic stays within the ring. */
  take(message: TopicMessage, open: () => OpenCall<Nothing>): boolean {
    if (!this.topics.isWide(encoder.encode(message.topic))) return false;
    const call = open();
    if ((this.waitingBytes.get(call.connection) ?? 0) >= MAX_WAITING_BYTES)
      throw limitExceeded('too many messages wait for the other rings: see "chorale rings"');
    const number = ++this.lastNumber;
    const publication = { number, bytes: WideTopicMessage.encode({ message, number }), call };
    call.onCancel = () => {
      this.sent.delete(number);
      this.dequeue(publication);
    };
    this.waiting.add(publication);
    this.charge(publication, 1);
    this.flush();
    return true;
  }

  close(): void {
    this.topics.listen(undefined);
    const cause = `the service for wide groups has stopped on node ${this.context.nodeId}`;
    for (const { call } of this.waiting) call.fail(new ClusterError('UNAVAILABLE', cause));
    for (const call of this.sent.values())
      call.fail(new ClusterError('OUTCOME_UNKNOWN', `the call may have taken effect; ${cause}`));
    this.waiting.clear();
    this.sent.clear();
  }

  private flush(): void {
    if (this.isBlocked) return;
    for (const publication of this.waiting) {
      // A ring that orders by itself may deliver the message at once.
      this.sent.set(publication.number, publication.call);
      if (this.topics.publish([publication.bytes])) this.dequeue(publication);
      else {
        this.sent.delete(publication.number);
        this.isBlocked = true;
        return this.topics.whenRoom(() => {
          this.isBlocked = false;
          this.flush();
        });
      }
    }
  }

  private dequeue(publication: Publication): void {
    if (this.waiting.delete(publication)) this.charge(publication, -1);
  }

  private charge({ call: { connection }, bytes }: Publication, sign: 1 | -1): void {
    const before = this.waitingBytes.get(connection) ?? 0;
    this.waitingBytes.set(connection, before + sign * (bytes.length + MESSAGE_BYTES));
  }

  private onMessage(data: Uint8Array, sender: number): void {
    let wide: WideTopicMessage;
    try {
      wide = WideTopicMessage.view(data);
    } catch (thrown) {
      // The exception would stop the service for wide groups.
      return this.context.log.log(
        'warning',
        `A topic message of node ${withName(sender, this.context.log)} is dropped: ${String(thrown)}`,
      );
    }
    // Another ring may have other wide topics, and this ring's may have changed. A late message would come after newer local ones.
    const isWide = wide.message !== undefined && this.topics.isWide(encoder.encode(wide.message.topic));
    if (isWide) this.deliver(wide.message!);
    if (sender !== this.context.nodeId) return;
    const call = this.sent.get(wide.number);
    if (isWide) call?.reply({});
    else
      call?.fail(
        new ClusterError(
          'OUTCOME_UNKNOWN',
          'rings.wide has made the topic local; only other rings may have got the message',
        ),
      );
    this.sent.delete(wide.number);
  }
}
