import type { PluginContext, Timer } from 'chorale/sdk/engine';
import type { AgentResult, AgentWork } from '../agents/agents.js';
import { fencingUsesOf } from '../agents/arguments.js';
import { isFabric } from '../agents/fabric.js';
import { hasStatus } from '../agents/metadata.js';
import { portStateOf } from '../agents/output.js';
import type { ConfiguredNode, DeviceUse } from '../configuration/types.js';
import type { Dependencies } from '../node/dependencies.js';
import type { Cause, Domain } from '../domain/domain.js';
import { NodeOperations } from '../protocol.js';
import { withStatusListener } from './checks.js';
import { EvidenceFile } from './file.js';
import { LOST, PRESUMED, UNKNOWN, keyOf, type Entries, type EvidenceTable } from './table.js';
import { evidenceProblems } from './verdict.js';

/** A node asks only if those before it have reported nothing for this time, because many devices accept only one login. */
const STAGGER_MS = 3000;
/** The same for a node that has sent no report on this ring, and may not run this service. */
const FIRST_REPORT_MS = 250;
/** Reports on other ports defer a question by at most this time. */
const MAX_DEFERRAL_MS = 10_000;
const MIN_RETRY_MS = 2000;
const MAX_RETRY_MS = 60_000;
/** A node without this service does not tell when it has unfenced itself, so it gets the time of these retries. */
const UNFENCING_RETRIES = 2;

/**
 * Reports are sent as the result of no attempt, which is where 0.7.0 reads them. The safe delivery on the same ring proves that the
 * node still ran after its device's answer.
 */
const REPORT = { ...NodeOperations.result, safe: true };
const NO_ATTEMPT = { node: 0, attempt: 0, ok: false, text: '', cancelled: false };

interface Answer {
  readonly key: string;
  readonly state: 'on' | 'off' | undefined;
  readonly error: string;
}

interface Report {
  readonly ring: string;
  readonly entries?: Entries;
  readonly answer?: Answer;
}

interface Probe {
  readonly node: ConfiguredNode;
  readonly use: DeviceUse;
  dueAt: number;
  retries: number;
  cancel?: (() => void) | undefined;
}

/** Asks the devices for the ports of running nodes, shares the answers with the ring, and stores them. */
export class EvidenceCollector {
  private readonly table: EvidenceTable;
  private readonly file: EvidenceFile;
  private readonly timer: Timer;
  /** By `keyOf`. */
  private probes = new Map<string, Probe>();
  private domain: Domain | undefined;
  private members: readonly number[] = [];
  /** The members that collect evidence. */
  private readonly reporters = new Set<number>();
  private heardAt = -Infinity;
  private isUnfenced = false;
  private logged: readonly string[] = [];

  constructor(
    private readonly dependencies: Dependencies,
    context: Pick<PluginContext, 'nodeId' | 'store' | 'log'>,
  ) {
    this.table = dependencies.inventory.evidence;
    this.file = new EvidenceFile(context);
    this.timer = dependencies.clock.timer(() => this.schedule());
    this.table.learned = () => {
      this.file.save(this.table.entries);
      this.send({ entries: this.table.entries });
    };
    dependencies.inventory.metadataRead = () => this.timer.start(0);
  }

  /** A daemon that starts with fencing and without the file may have been upgraded, and its devices may have worked for years. */
  start(isLoadedByReload: boolean): void {
    const stored = this.file.load();
    if (stored === 'damaged') this.configure(LOST);
    else if (stored === 'missing') this.configure(isLoadedByReload ? UNKNOWN : PRESUMED);
    else this.configure(UNKNOWN, stored);
  }

  /** Call it after a reload. All ports are asked for again. */
  configure(initial = UNKNOWN, stored?: Entries): void {
    const { configuration, clock } = this.dependencies;
    this.probes.forEach(cancel);
    this.probes = new Map(
      configuration().nodes.flatMap((node) =>
        fencingUsesOf(node).map((use) => [keyOf(node, use), { node, use, dueAt: clock.now(), retries: 0 }]),
      ),
    );
    this.table.configure([...this.probes.keys()], initial, stored);
    this.file.save(this.table.entries);
  }

  /** `domain`: that of a quorate and synchronized ring. `isUnfenced`: this node's fabric ports should be on. */
  update(domain: Domain | undefined, isUnfenced: boolean): void {
    this.isUnfenced = isUnfenced;
    if (domain !== this.domain) {
      this.domain = domain;
      this.reporters.clear();
      this.send({ entries: this.table.entries });
      // A node may return with other cables.
      const absent = [...this.probes.values()].filter(({ node }) => !this.members.includes(node.nodeId));
      for (const probe of absent) Object.assign(probe, { dueAt: this.dependencies.clock.now(), retries: 0 });
      this.members = domain?.members ?? this.members;
    }
    this.schedule();
  }

  /** Takes the answers of an operator's check too, so that a repair or a fault counts at once. */
  observe<T>(node: ConfiguredNode, check: AgentWork<T>): AgentWork<T> {
    const { domain } = this;
    return withStatusListener(check, (use, result) => {
      const key = keyOf(node, use);
      const probe = this.probes.get(key);
      if (probe === undefined || domain !== this.domain || !this.isRunning(node)) return;
      if (this.mayAsk(probe) || portStateOf(result) === 'on') this.report(key, probe, result);
    });
  }

  receive(json: string, { reporter, timeMs }: Cause): void {
    const { ring, entries = [], answer } = JSON.parse(json) as Report;
    const isCurrent = ring === this.domain?.ring;
    if (isCurrent) this.reporters.add(reporter);
    this.table.merge(entries);
    if (answer !== undefined && (isCurrent || answer.state === 'on')) this.accept(answer, reporter, timeMs);
    this.file.save(this.table.entries);
    const { configuration, inventory, log } = this.dependencies;
    const problems = evidenceProblems(configuration().nodes, inventory);
    for (const text of problems) if (!this.logged.includes(text)) log.log('warning', text);
    this.logged = problems;
  }

  private accept({ key, state, error }: Answer, reporter: number, timeMs: number): void {
    // Another node may reach the device, so an error postpones nobody's question.
    if (state === undefined) return this.table.failed(key, error);
    this.table.answered(key, state, timeMs);
    const probe = this.probes.get(key);
    if (probe === undefined || reporter === this.dependencies.nodeId) return;
    if (state === 'on') this.heardAt = this.dependencies.clock.now();
    cancel(probe);
    this.postpone(probe, state === 'on');
  }

  private schedule(): void {
    const { clock, nodeId: self, agents } = this.dependencies;
    const before = this.members.filter((nodeId) => nodeId < self);
    const staggerMs = before.reduce(
      (sum, nodeId) => sum + (this.reporters.has(nodeId) ? STAGGER_MS : FIRST_REPORT_MS),
      0,
    );
    let nextMs = Infinity;
    for (const [key, probe] of this.probes) {
      if (!this.mayAsk(probe)) cancel(probe);
      else if (probe.cancel === undefined) {
        const turnMs = probe.node.nodeId === self && this.isFabric(probe) ? 0 : staggerMs;
        const since = Math.min(Math.max(probe.dueAt, this.heardAt), probe.dueAt + MAX_DEFERRAL_MS);
        const waitMs = since + turnMs - clock.now();
        if (waitMs > 0) nextMs = Math.min(nextMs, waitMs);
        else
          probe.cancel = agents.run(askStatus(probe), (result) => {
            probe.cancel = undefined;
            this.report(key, probe, result);
            this.schedule();
          });
      }
    }
    if (nextMs < Infinity) this.timer.start(Math.ceil(nextMs));
  }

  private mayAsk(probe: Probe): boolean {
    const { inventory, nodeId: self } = this.dependencies;
    const { node, use } = probe;
    // An agent that does not declare `status` might fence whatever its action is.
    if (!this.isRunning(node) || !hasStatus(inventory.knownMetadata(use.device))) return false;
    if (!this.isFabric(probe)) return true;
    // Only the node itself knows whether it has yet to open its port.
    return node.nodeId === self ? this.isUnfenced : !this.reporters.has(node.nodeId);
  }

  private isRunning({ nodeId }: ConfiguredNode): boolean {
    if (!this.reporters.has(this.dependencies.nodeId) || !this.members.includes(nodeId)) return false;
    const state = this.domain?.state.stateOf(nodeId);
    return state === 'member' || state === 'outside';
  }

  private report(key: string, probe: Probe, result: AgentResult): void {
    const state = portStateOf(result);
    const isOwn = probe.node.nodeId === this.dependencies.nodeId;
    // Many hosts cannot reach their own management controller.
    const isExcused = this.isFabric(probe)
      ? state !== 'on' && !isOwn && probe.retries < UNFENCING_RETRIES
      : state === undefined && isOwn;
    if (!isExcused) this.send({ answer: { key, state, error: state === undefined ? result.text : '' } });
    this.postpone(probe, (state ?? this.table.get(key).state) === 'on');
  }

  private postpone(probe: Probe, isOn: boolean): void {
    const { clock, configuration } = this.dependencies;
    const intervalMs = configuration().monitorIntervalMs || Infinity;
    const retryMs = Math.min(MIN_RETRY_MS * 2 ** probe.retries, MAX_RETRY_MS, intervalMs);
    probe.dueAt = clock.now() + (isOn ? intervalMs : retryMs);
    probe.retries = isOn ? 0 : probe.retries + 1;
  }

  private isFabric({ use, node }: Probe): boolean {
    return isFabric(use, node, this.dependencies.inventory.knownMetadata(use.device));
  }

  private send(content: Omit<Report, 'ring'>): void {
    if (this.domain === undefined) return;
    const report: Report = { ring: this.domain.ring, ...content };
    this.dependencies.command(REPORT, { ...NO_ATTEMPT, evidence: JSON.stringify(report) });
  }
}

function* askStatus({ use, node }: Probe): AgentWork<AgentResult> {
  return yield { use, nodeName: node.name, action: 'status' };
}

function cancel(probe: Probe): void {
  probe.cancel?.();
  probe.cancel = undefined;
}
