import type { Outline, Thread, ThreadEvent, ThreadListener } from '../../defined/thread.js';

type Open = (listener: ThreadListener) => Thread;

/** No protobuf message begins with this byte. The next one is the number of the job's sender. */
const MARK = 0;

/** The number of the sender, which has its own copy of the keys in the thread, and the job. */
export function splitJob(bytes: Uint8Array): [sender: number, job: Uint8Array] {
  return bytes[0] === MARK ? [bytes[1]!, bytes.subarray(2)] : [0, bytes];
}

/** Lets all who open a thread of this service share one, if its outline says so. */
export function sharedIfWanted({ hasOneThread }: Outline, open: Open): Open {
  return hasOneThread ? new SharedThread(open).open : open;
}

/** One thread in which the jobs of several senders take turns, so that reads and changes see the same variables of their module. */
class SharedThread {
  private thread: Thread | undefined;
  private readonly senders = new Map<number, ThreadListener>();
  /** The thread has the first one. */
  private jobs: { readonly sender: number; readonly bytes: Uint8Array }[] = [];

  constructor(private readonly openThread: Open) {}

  readonly open: Open = (listener) => {
    const { senders } = this;
    let sender = 0;
    while (senders.has(sender) || this.jobs.some((job) => job.sender === sender)) sender++;
    senders.set(sender, listener);
    const thread = (this.thread ??= this.openThread((event) => this.onEvent(event)));
    return {
      send: (job) => {
        const bytes = Buffer.concat([Uint8Array.of(MARK, sender), job]);
        if (this.jobs.push({ sender, bytes }) === 1) thread.send(bytes);
      },
      close: () => {
        if (senders.get(sender) !== listener) return;
        senders.delete(sender);
        if (senders.size > 0) return;
        thread.close();
        this.thread = undefined;
        this.jobs = [];
      },
    };
  };

  private onEvent(event: ThreadEvent): void {
    const listeners = [...this.senders.values()];
    const concerned = this.jobs.length === 0 ? listeners[0] : this.senders.get(this.jobs[0]!.sender);
    if (event.kind === 'done') {
      this.jobs.shift();
      if (this.jobs.length > 0) this.thread!.send(this.jobs[0]!.bytes);
    } else if (event.kind === 'died') {
      this.jobs = [];
      for (const other of listeners) if (other !== concerned) other({ kind: 'lost' });
    }
    concerned?.(event);
  }
}
