import { CsError, responseMessage } from 'chorale/sdk';
import type { Client, Configuration, MessageView, ServiceEngine, ServiceRing, SyncParticipant } from 'chorale/sdk';

const HEADER = 16;

/** Replicates a greeting that clients read and change. */
export class GreeterEngine implements ServiceEngine, SyncParticipant {
  readonly id = 62;
  readonly name = 'greeter';
  readonly priority = 10;
  readonly version = 0;
  readonly sync = this;

  private greeting = { text: 'hello', changes: 0 };
  private members: readonly number[] = [];
  private latest: typeof this.greeting | undefined;

  constructor(private readonly ring: ServiceRing) {}

  readonly messages = [
    (message: MessageView): void => {
      this.greeting = { text: textOf(message), changes: this.greeting.changes + 1 };
    },
    // A member's copy, sent during synchronization. The one with the most changes wins.
    (message: MessageView): void => {
      const changes = message.u32(HEADER);
      if (this.latest === undefined || changes > this.latest.changes) {
        this.latest = { text: textOf(message, HEADER + 4), changes };
      }
    },
  ];

  readonly requests = [
    (client: Client): void => client.respond([responseMessage(0, new TextEncoder().encode(this.greeting.text))]),
    (client: Client, request: MessageView): void => {
      const text = textOf(request);
      if (text === '') throw new CsError('ERR_INVALID_PARAM', 'a greeting has at least one letter');
      this.ring.multicast(0, [new TextEncoder().encode(text)]);
      client.respond([responseMessage(1)]);
    },
  ];
  // Request 1 multicasts, so it waits until the ring has room.
  readonly flowControlled = new Set([1]);
  readonly patient = this.flowControlled;

  configurationChanged({ kind, members }: Configuration): void {
    if (kind === 'regular') this.members = members;
  }

  syncInit(): void {
    this.latest = undefined;
  }

  syncProcess(): boolean {
    const changes = new Uint8Array(4);
    new DataView(changes.buffer).setUint32(0, this.greeting.changes, true);
    return this.ring.multicast(1, [changes, new TextEncoder().encode(this.greeting.text)]);
  }

  syncActivate(): void {
    if (this.latest !== undefined) this.greeting = this.latest;
  }

  syncAbort(): void {
    this.latest = undefined;
  }

  dump(): unknown {
    return { ...this.greeting, members: this.members };
  }
}

function textOf(message: MessageView, at = HEADER): string {
  return new TextDecoder().decode(message.subarray(at, message.length - at));
}
