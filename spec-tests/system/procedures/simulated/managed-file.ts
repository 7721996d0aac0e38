import { messageOf } from '../../../../core/base/errors.js';
import type { ClusterConfig } from '../../../../core/daemon/config/model.js';
import type { CapabilityUser } from '../../../../core/host/contract/capabilities.js';
import type {
  ConfigEvent,
  ManagedConfig,
  Outcome,
  Prepared,
  Request,
} from '../../../../core/features/management/engine/contract.js';
import { ChangeKind, type Change } from '../../../../core/features/management/engine/messages.proto.js';
import type { Daemon } from './daemon.js';

const RETIRE_DELAY_MS = 100;

/** The daemon's `NodeConfig` without a file system. The edits, the parser and the reload are the product's. */
export class ManagedFile implements ManagedConfig {
  /** The last request's reason to wait. */
  waitsFor = '';
  private readonly prepared = new Map<number, { readonly text: string; readonly config: ClusterConfig }>();
  private readonly answers: ((outcome: Outcome) => void)[] = [];
  private queue = Promise.resolve();
  private listener!: (event: ConfigEvent) => void;
  private stored: ClusterConfig;

  constructor(
    private readonly daemon: Daemon,
    private readonly user: CapabilityUser,
  ) {
    this.stored = daemon.config;
  }

  request(request: Request): Promise<Outcome> {
    return new Promise((resolve) => this.listener({ kind: 'request', id: this.answers.push(resolve), request }));
  }

  follow(listener: (event: ConfigEvent) => void): void {
    this.listener = (event) => this.user.run('an event of the configuration', () => listener(event));
    this.inTurn(() => this.announce());
  }

  answer(id: number, outcome: Outcome): void {
    this.answers[id - 1]!(outcome);
  }

  progress(_id: number, text: string): void {
    this.waitsFor = text;
  }

  prepare: ManagedConfig['prepare'] = (version, change, done) =>
    this.inTurn(() => this.edit(version, change).catch((error: unknown) => ({ problem: messageOf(error) })), done);

  install: ManagedConfig['install'] = (version, done) =>
    this.inTurn(async () => {
      const { text, config } = this.prepared.get(version)!;
      this.daemon.host.file = text;
      this.stored = config;
      if (this.daemon.loaded !== config) await this.daemon.reload(config);
      return void this.announce();
    }, done);

  tryOut: ManagedConfig['tryOut'] = (version, done) =>
    this.inTurn(() => this.daemon.reload(this.prepared.get(version)!.config), done);

  revert: ManagedConfig['revert'] = (done) => this.inTurn(() => this.daemon.reload(this.stored), done);

  /** No procedure changes a link or the cipher, so there is never an alternate. */
  keepAlternate: ManagedConfig['keepAlternate'] = (_version, done) => this.inTurn(() => undefined, done);

  forgetAlternate(): void {}

  discard(version: number): void {
    this.prepared.delete(version);
  }

  read: ManagedConfig['read'] = (done) => this.inTurn(() => btoa(this.daemon.host.file), done);

  retire(): void {
    void this.daemon.cluster.sleep(RETIRE_DELAY_MS).then(() => this.daemon.stop());
  }

  private async edit(version: number, change: Change): Promise<Prepared> {
    const { release, host, node } = this.daemon;
    const references = node.host.services.flatMap(({ plugin }) => plugin.nodeReferences ?? []);
    const isPush = change.kind === ChangeKind.REPLACE;
    const file = new release.ConfigText(Buffer.from(isPush ? atob(change.text) : host.file), 'corosync.conf');
    if (!isPush) release.editNodelist(file, change, this.stored, references);
    file.set('totem.config_version', version);
    const text = file.bytes.toString();
    const config = await host.load(text);
    release.reloadConfig(this.daemon.config, config, true);
    const sequel = release.sequelOf(change);
    if (sequel !== undefined) {
      release.editNodelist(file, sequel, config, references);
      await host.load(file.bytes.toString());
    }
    this.prepared.set(version, { text, config });
    return { summary: release.summaryOf(config), notes: [] };
  }

  private announce(): void {
    this.listener({ kind: 'running', summary: this.daemon.release.summaryOf(this.stored), promised: 0 });
  }

  private inTurn<Result>(work: () => Result | Promise<Result>, done?: (result: Result) => void): void {
    const { daemon } = this;
    this.queue = this.queue.then(async () => {
      await daemon.cluster.sleep(daemon.cluster.random.logUniform(0.1, 20));
      if (!daemon.isRunning) return;
      const result = await work();
      this.user.run('the configuration file', () => done?.(result));
    });
  }
}
