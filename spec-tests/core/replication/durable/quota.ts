import { repairState, skipEntry } from '../../../../core/daemon/durable-repair.js';
import type { RepairOptions } from '../../../../core/host/contract/durability.js';
import type { HostedService } from '../../../../core/host/hosted-service.js';
import { DURABLE } from '../../../../core/replication/durable/mode.js';
import {
  DurableEngine,
  definePlugin,
  jsonCodec,
  local,
  ordered,
  type EngineIdentity,
  type Operation,
  type Plugin,
  type PluginContext,
} from '../../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { JournalCluster, type JournalClusterOptions } from './journal-cluster.js';
import { JOURNAL } from './journal.js';

const amount = jsonCodec<number>();
const record = jsonCodec<[account: string, used: number, unit?: string]>();

/** The handler of `take` throws for this amount, after it has changed the state. */
export const POISON = 1_000_000;

export const Quota = {
  take: ordered(0, amount, amount, {
    validate(taken) {
      if (taken < 0) throw new RangeError('the amount is negative');
    },
  }),
  used: local(1, amount, amount),
  usedStale: local(2, amount, amount),
  refund: ordered(3, amount, amount),
};

/** A version of the plugin. */
export interface Release extends Pick<EngineIdentity, 'logLimits' | 'generation'> {
  readonly version?: string;
  readonly hasRefund?: boolean;
  /** Changes the effect of `take` for amounts above 1. */
  readonly factor?: number;
  readonly hasNewFormat?: boolean;
  readonly isCorrected?: boolean;
  /** `take` always replies 0. */
  readonly isSilent?: boolean;
  /** The number of other accounts. */
  readonly ballast?: number;
}

type State = Map<string, number>;

class QuotaEngine extends DurableEngine<State> {
  constructor(
    context: PluginContext,
    private readonly release: Release,
  ) {
    // oxlint-disable-next-line no-unused-vars -- the plugin's version is not the engine's
    const { version: _version, factor = 1, ballast = 2, ...identity } = release;
    super(context, { ...JOURNAL, ...identity }, new Map(Array.from({ length: ballast }, (_, at) => [`${at}`, at])));
    this.serve(Quota.take, (taken) => {
      this.add(taken > 1 ? factor * taken : taken);
      if (taken === POISON && !release.isCorrected) throw new TypeError('a mistake');
      return release.isSilent ? 0 : this.used;
    });
    this.serveRead(Quota.used, () => this.used);
    this.serveLocal(Quota.usedStale, () => this.used);
    if (release.hasRefund) this.serve(Quota.refund, (given) => this.add(-given));
  }

  /** A member has sent it a snapshot. */
  hasCopied = false;

  protected override stateReplaced(): void {
    this.hasCopied ||= this[DURABLE]!.replica['epoch']?.isCatchingUp === true;
  }

  get used(): number {
    return this.state.get('a') ?? 0;
  }

  add(taken: number): number {
    this.state.set('a', this.used + taken);
    return this.used;
  }

  protected stage(): State {
    return new Map();
  }

  protected *snapshot(state: State): Iterable<Uint8Array> {
    for (const entry of state) yield record.encode(this.release.hasNewFormat ? [...entry, 'bytes'] : entry);
  }

  protected load(stage: State, bytes: Uint8Array): void {
    const [account, used] = record.decode(bytes);
    stage.set(account, used);
  }

  protected ownersGone(): void {}
}

function quotaPlugin(release: Release): Plugin {
  const create = (context: PluginContext) => new QuotaEngine(context, release);
  return definePlugin({ name: 'quota', version: release.version ?? '1.0.0', sdk: 1, service: JOURNAL, create });
}

/** A simulated cluster fails at any exception of a plugin. This exempts those whose effects the clients check. */
export function tolerateMistakes(cluster: SimulatedCluster): void {
  const observer = cluster['observer'];
  const problem = observer.problem.bind(observer);
  observer.problem = (property, text) => {
    if (!/TypeError: a mistake|this version does not know/.test(text)) problem(property, text);
  };
}

/** Long enough for a comparison of small states. */
export const COMPARED_MS = 3000;

/** A cluster with a durable plugin whose author makes mistakes. */
export class QuotaCluster extends JournalCluster {
  constructor(
    options: JournalClusterOptions,
    private readonly common: Release = {},
    /** By node: the version that it starts with. */
    readonly installed = new Map<number, Release>(),
  ) {
    super({ ...options, checkServices: false, plugin: (node) => quotaPlugin({ ...common, ...installed.get(node) }) });
    tolerateMistakes(this);
  }

  hosted(node: number): HostedService {
    return this.node(node).host.service(JOURNAL.name)!;
  }

  warnings(node: number): string {
    return this.durability(node).status.warnings.join('\n');
  }

  /** Resolves to the reply, or to the message of the error. */
  ask(node: number, operation: Operation<number, number>, request = 0): Promise<number | string> {
    const call = async (): Promise<number> => this.client(node).call(operation, request);
    return this.settled(call().catch((error: Error) => error.message));
  }

  hasLoadedSnapshot(node: number): boolean {
    return (this.hosted(node).engine as QuotaEngine).hasCopied;
  }

  /** Changes the state of one node, as a nondeterministic handler would. */
  corrupt(node: number, by = 1000): void {
    (this.hosted(node).engine as QuotaEngine).add(by);
  }

  async upgrade(node: number, release: Release): Promise<void> {
    this.installed.set(node, release);
    await this.settled(new Promise<void>((done) => this.hosted(node).checkpoint(done)));
    this.node(node).host.restart(JOURNAL.name, quotaPlugin({ ...this.common, ...release }));
    await this.run(COMPARED_MS);
  }

  /** Resolves to the message of the error, if there is one. */
  repair(node: number, options: RepairOptions = {}): Promise<string | undefined> {
    return this.settled(
      repairState(this.node(node).host, JOURNAL.name, options).then(
        () => undefined,
        (error: Error) => error.message,
      ),
    );
  }

  /** Skips the revision that the node's failure names. */
  skip(node: number, revision = Number(/revision (\d+)/.exec(this.hosted(node).failure ?? '')?.[1])): void {
    skipEntry(this.node(node).host, JOURNAL.name, revision);
  }
}
