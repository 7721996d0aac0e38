import type { ReadRoom } from '../../../host/causal/missing-entries.js';
import type { Connection, PartHost } from '../../../replication/sessions/part.js';
import { TopicNotices, Topics } from '../protocol/topics.js';
import type { Progress } from '../protocol/topics.proto.js';

/** Bounds the work for each message. No node runs so many services. */
const MAX_SERVICES = 1024;

interface Report {
  readonly progress: Progress;
  readonly room: ReadRoom | undefined;
}

/** Tells subscribers where each message belongs among the changes, so that they can order it with their watches. */
export class ProgressReports {
  private readonly reports = new WeakMap<Connection, Report>();

  /** @param answerPolls answers those polls of a client that have changes */
  constructor(
    private readonly host: PartHost<unknown>,
    private readonly answerPolls: (connection: Connection) => void,
  ) {
    host.serveQuery(Topics.progress, ({ services }, { connection }) =>
      this.report(connection, services.slice(0, MAX_SERVICES), undefined),
    );
  }

  beforeMessage(connection: Connection): void {
    const { host } = this;
    const last = this.reports.get(connection);
    const room = host.causal?.isOvertaken && !host.readRoom?.isOutOfReach ? host.readRoom : undefined;
    if (last === undefined || last.room !== room || !this.isCurrent(last.progress)) this.notify(connection, last, room);
  }

  private notify(connection: Connection, last: Report | undefined, room: ReadRoom | undefined): void {
    const { host } = this;
    const services = last?.progress.logs.map(({ service }) => service) ?? [];
    host.notify(connection, TopicNotices.progress, this.report(connection, services, room));
    room?.whenApplied(() => host.notify(connection, TopicNotices.caughtUp, { revision: host.revision }));
  }

  private report(connection: Connection, services: readonly string[], room: ReadRoom | undefined): Progress {
    this.answerPolls(connection);
    const logs = services.map((service) => ({ service, index: this.indexOf(service) }));
    const progress = { revision: this.host.revision, isBehind: room !== undefined, logs };
    this.reports.set(connection, { progress, room });
    return progress;
  }

  private isCurrent({ revision, logs }: Progress): boolean {
    for (const { service, index } of logs) if (index !== this.indexOf(service)) return false;
    return revision === this.host.revision;
  }

  private indexOf(service: string): number {
    return this.host.causal?.order.expectedIndex(service) ?? 0;
  }
}
