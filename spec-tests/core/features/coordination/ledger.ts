import { SessionClient, type SessionOptions } from '../../../../core/client/session/session-client.js';
import { definePlugin } from '../../../../core/host/contract/plugin.js';
import { ClusterError, Nothing, Raw, change, query, read } from '../../../../core/client/protocol/sessions.js';
import { Count } from '../../../../core/client/protocol/sessions.proto.js';
import { LATER } from '../../../../core/replication/replicated-engine.js';
import type { DetachCause, Part, PartHost, Session } from '../../../../core/replication/sessions/part.js';
import { SessionEngine } from '../../../../core/replication/sessions/session-engine.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';

const TINY_LOG = { segmentBytes: 512, snapshotAfterBytes: 1024, retainedBytes: 256 };

export const Ledger = {
  /** Appends an entry, and replies with its place, from 1. An empty entry is refused. */
  append: change(8, Raw, Count),
  length: read(9, Nothing, Count),
  entry: read(10, Count, Raw),
  staleLength: query(11, Nothing, Count),
  /** Never answered. */
  wait: query(12, Nothing, Nothing),
};

export const textOf = (entry: Uint8Array): string => Buffer.from(entry).toString('latin1');

interface LedgerState {
  readonly entries: Uint8Array[];
  /** The replicated hooks, in order. */
  readonly events: string[];
}

/** A part in which a change that takes effect twice, or out of order, shows. */
export class LedgerPart implements Part<LedgerState> {
  readonly id = 1;
  waiting = 0;

  constructor(readonly host: PartHost<LedgerState>) {
    host.serveChange(Ledger.append, (entry) => {
      if (entry.length === 0) throw new ClusterError('EMPTY', 'an entry has bytes');
      return { value: host.state.entries.push(entry.slice()) };
    });
    host.serveRead(Ledger.length, () => ({ value: host.state.entries.length }));
    host.serveRead(Ledger.entry, ({ value }) => host.state.entries[value - 1]!);
    host.serveQuery(Ledger.staleLength, () => ({ value: host.state.entries.length }));
    host.serveQuery(Ledger.wait, (_request, call) => {
      this.waiting++;
      call.onCancel = () => this.waiting--;
      return LATER;
    });
  }

  stage(): LedgerState {
    return { entries: [], events: [] };
  }

  snapshot({ entries, events }: LedgerState): Uint8Array[] {
    return [Buffer.from(`events ${JSON.stringify(events)}`), ...entries];
  }

  load(stage: LedgerState, record: Uint8Array): void {
    if (textOf(record).startsWith('events ')) stage.events.push(...(JSON.parse(textOf(record).slice(7)) as string[]));
    else stage.entries.push(record.slice());
  }

  attached({ program }: Session): void {
    this.host.state.events.push(`${program} attached`);
  }

  detached({ program }: Session, cause: DetachCause): void {
    this.host.state.events.push(`${program} ${cause}`);
  }

  sessionEnded({ program }: Session): void {
    this.host.state.events.push(`${program} ended`);
  }
}

/** Three simulated nodes with a ledger. */
export class LedgerCluster extends SimulatedCluster {
  private readonly engines: Map<number, SessionEngine>;

  /** With a `tinyLog`, a node that falls behind needs a snapshot. */
  constructor(seed = 1, tinyLog = false) {
    const engines = new Map<number, SessionEngine>();
    const service = { id: 51, name: 'ledger' };
    const plugin = definePlugin({
      name: 'ledger',
      version: '1',
      sdk: 1,
      service,
      requires: ['quorum'],
      create: (context) => {
        engines.set(
          context.nodeId,
          new SessionEngine(context, { ...service, logLimits: tinyLog ? TINY_LOG : {} }, [
            (host) => new LedgerPart(host),
          ]),
        );
        return engines.get(context.nodeId)!;
      },
    });
    super({ nodes: [1, 2, 3], seed, parameters: QUICK_RING, plugins: () => [plugin] });
    this.engines = engines;
  }

  ledger(nodeId: number): LedgerPart {
    return this.engines.get(nodeId)!.part(LedgerPart);
  }

  async client(nodeId: number, options: SessionOptions = {}, program = this.program(nodeId)): Promise<SessionClient> {
    const client = new SessionClient('ledger', program, { name: 'a', ...options });
    await this.settled(client.open());
    return client;
  }
}
