import { AisLibrary, B_01_01 } from '../../../core/sdk/index.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { OpenAmf } from '../../../plugins/amf/cli/open.js';
import { Document } from '../../../plugins/amf/configuration/document.js';
import { AdminOperation, type AmfCallbacks } from '../../../plugins/amf/index.js';
import { Operations } from '../../../plugins/amf/protocol.js';
import { storePlugin } from '../../../plugins/amf/storage/store.js';
import type { AgentMachine } from './agent-machine.js';
import { FencedAgents } from './fenced-agents.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const OUTCOME = 'amf trial: a change that has run stays, and any other is rolled back';
const ONE_START = 'amf trial: a change that fails gets one start';
const FENCING = 'amf trial: only a definition that has run gets a node fenced';
const FOREIGN = 'amf trial: a copy that the cluster did not start is neither stopped nor doubled';
const APART = 'amf trial: applications that are kept apart never share a node';

export const TRIAL_EPISODES = [
  'failure',
  'failedStop',
  'crash',
  'powerCut',
  'foreignCopy',
  'outsideCopy',
  'everywhere',
  'apart',
] as const;

const applicationOf = (name: string, more: object = {}): object => ({
  nodes: ['1', '2', '3'],
  retry: true,
  fenceOnStopFailure: true,
  ...more,
  components: { a: { agent: 'ocf:test:Address', parameters: { name }, commandTimeout: 2000, monitorInterval: 1000 } },
});

/** Changes applications as `add` and `set` do, but with a command that dies as soon as its change is stored. */
export function runTrials(seed: number): Promise<ServiceRunResult> {
  return new TrialRun(seed).play('amf trial: every call returns');
}

class TrialRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  private readonly lab: FencedAgents;
  private readonly random: Random;
  private readonly fenced: number[] = [];

  constructor(private readonly seed: number) {
    super();
    this.random = new Random(seed, 'amf trial');
    this.lab = new FencedAgents(
      JSON.stringify({ startupTimeout: 1000, applications: { shop: applicationOf('old') } }),
      seed,
    );
    this.lab.otherPlugins = [storePlugin];
    this.lab.world.switched = ({ target }) => {
      this.fenced.push(target);
      this.lab.powerOff(target);
    };
  }

  protected get cluster() {
    return this.lab.world.cluster;
  }

  protected async go(): Promise<void> {
    this.lab.startAll();
    await this.expectActive(OUTCOME, 'old');
    await this[TRIAL_EPISODES[this.seed % TRIAL_EPISODES.length]!]();
  }

  /** The start fails, with or without the stop, or only the checks do. Another change is made meanwhile. */
  private async failure(): Promise<void> {
    for (const failing of [['start'], ['start', 'stop'], ['monitor']]) {
      const bad = failing.join('-');
      this.fail((action, name, { active }) => {
        if (name === bad && action === 'stop') active.delete(bad);
        return name === bad && failing.includes(action) && (action !== 'monitor' || active.has(bad));
      });
      await this.change(bad === 'monitor' ? 'shop' : this.random.pick(['shop', 'web']), bad);
      await this.change('other', `with-${bad}`);
      await this.expectActive(OUTCOME, 'old', `with-${bad}`);
      this.expect(ONE_START, this.count(`start ${bad}`), 1);
    }
    this.expect(FENCING, this.fenced, []);
    const { applications = [] } = await this.ask((amf) => amf.tree());
    this.expect(
      OUTCOME,
      applications.map(({ summary }) => summary?.state),
      ['running', 'running'],
    );
  }

  private async failedStop(): Promise<void> {
    this.fail((action, name) => name === 'bad' && action !== 'monitor');
    await this.change(this.random.pick(['shop', 'web']), 'bad');
    await this.lab.run(8000);
    this.expect(FENCING, this.fenced, []);
    for (const { active } of this.lab.machines.values()) active.delete('bad');
    await this.expectActive(OUTCOME, 'old');
    await this.change('shop', 'good');
    await this.expectActive(OUTCOME, 'good');
    const holder = this.holderOf('good');
    this.lab.machine(holder).fault = () => 1;
    await this.lab.run(20_000, () => this.fenced.length > 0);
    this.expect(FENCING, this.fenced, [holder]);
  }

  /** The start takes its node down, which may be the one that would have rolled it back. */
  private async crash(): Promise<void> {
    for (const machine of this.lab.machines.values()) machine.delayMs = (action) => (action === 'start' ? 500 : 20);
    await this.change(this.random.pick(['shop', 'web']), 'bad');
    await this.lab.run(5000, () => this.count('start bad') > 0);
    this.lab.powerOff(this.holderOf('bad'));
    await this.expectActive(OUTCOME, 'old');
    this.expect(ONE_START, this.count('start bad'), 1);
  }

  private async powerCut(): Promise<void> {
    this.fail((action, name) => name === 'bad' && action === 'start');
    await this.change(this.random.pick(['shop', 'web']), 'bad');
    await this.lab.run(this.random.pick([0, 0, 100, 200, 300, 400]));
    await this.restartAll();
    await this.expectActive(OUTCOME, 'old');
    await this.change('shop', 'good');
    await this.expectActive(OUTCOME, 'good');
    this.fail((action) => action === 'start');
    await this.restartAll();
    this.fail(() => false);
    await this.expectActive(OUTCOME, 'good');
  }

  private async foreignCopy(): Promise<void> {
    this.lab.machine(this.random.pick(this.nodeIds)).active.add('own');
    await this.change('web', 'own');
    await this.expectActive(FOREIGN, 'old', 'own');
    this.expect(FOREIGN, [this.count('stop own'), this.count('start own')], [0, 0]);
  }

  /** No command sees this definition: the daemons read it from their files. */
  private async outsideCopy(): Promise<void> {
    const applications = { web: applicationOf('own', { nodes: ['1', '2'] }) };
    for (const machine of this.lab.machines.values()) machine.configuration = JSON.stringify({ applications });
    await this.restartAll(() => this.lab.machine(3).active.add('own'));
    this.expect(FOREIGN, this.lab.active, ['own on 3']);
    this.lab.machine(3).active.clear();
    await this.expectActive(FOREIGN, 'own');
    // An unrelated copy that appears later does not keep the application down after a rollback.
    this.lab.machine(3).active.add('own');
    this.fail((action, name) => name === 'bad' && action === 'start');
    await this.change('web', 'bad', { nodes: ['1', '2'] });
    await this.expectActive(OUTCOME, 'own', 'own');
    // As `load --force` does, which a later change and its rollback must not undo.
    await this.ask((amf) =>
      amf.perform(Operations.configure, { file: 'f', text: JSON.stringify({ applications }), unprobed: 'web' }),
    );
    await this.change('web', 'bad', { nodes: ['1', '2'] });
    await this.expectActive(OUTCOME, 'own', 'own');
    await this.restartAll(() => this.lab.machine(3).active.add('own'));
    await this.expectActive(OUTCOME, 'own', 'own');
  }

  private async everywhere(): Promise<void> {
    this.fail((action, name) => name === 'bad' && action === 'start');
    await this.change('web', 'bad', { model: 'nwayactive' });
    await this.expectActive(OUTCOME, 'old');
    for (const resource of ['web', 'bad']) {
      await this.change('web', resource, { model: 'nwayactive' });
      await this.expectActive(OUTCOME, 'old', 'web', 'web', 'web');
    }
    this.expect(ONE_START, [this.count('start bad'), this.count('stop web')], [2, 1]);
    await this.change('web', 'new', { model: 'nwayactive' });
    await this.expectActive(OUTCOME, 'old', 'new', 'new', 'new');
  }

  private async apart(): Promise<void> {
    for (const machine of this.lab.machines.values()) {
      machine.activated = () => this.expect(APART, machine.active.size, 1);
      machine.delayMs = () => this.random.pick([20, 300]);
    }
    const administer = async (operation: number, node: number, ...active: string[]): Promise<void> => {
      await this.ask((amf) => amf.perform(Operations.administer, { operation, name: `safAmfNode=${node}` }));
      await this.lab.run(2000);
      await this.expectActive(APART, ...active);
    };
    await this.change('web', 'web', { apartFrom: ['shop'] });
    await this.expectActive(APART, 'old', 'web');
    const first = this.holderOf('old');
    await administer(AdminOperation.LOCK, first, 'old', 'web');
    this.expect(APART, this.count('start web'), 1);
    this.lab.powerOff(this.holderOf('old'));
    await this.expectActive(APART, 'old');
    await administer(AdminOperation.UNLOCK, first, 'old', 'web');
  }

  private change(application: string, resource: string, more?: object): Promise<unknown> {
    return this.ask(async (amf) => {
      const { text, file, version } = await amf.perform(Operations.editable, {});
      const [document, path] = [Document.of(text, file), ['applications', application]];
      const trial = {
        application,
        spared: ['a'],
        ...(document.has(path) && { before: document.textAt([...path, 'components']) }),
      };
      const edited = document.with(path, applicationOf(resource, more));
      return amf.perform(Operations.configure, { file, text: edited.text, base: version, trial });
    });
  }

  private async ask<T>(call: (amf: OpenAmf) => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      const library = new AisLibrary<AmfCallbacks, OpenAmf>(
        { service: 'amf', versions: [B_01_01], create: (session) => new OpenAmf(session, undefined) },
        this.cluster.program(this.random.pick([...this.lab.world.up])),
      );
      try {
        return await this.cluster.settled(
          library.initialize({}, B_01_01).then((amf) => call(amf).finally(() => amf.close())),
        );
      } catch (error) {
        if (attempt === 100 || !String(error).includes('TRY_AGAIN')) throw error;
        await this.lab.run(100);
      }
    }
  }

  /** Waits until no trial is open and exactly these resources are active, which must then last. */
  private async expectActive(property: string, ...names: string[]): Promise<void> {
    const active = (): string[] => this.lab.active.map((one) => one.split(' ')[0]!).sort();
    const open = async (): Promise<number> =>
      (await this.ask((amf) => amf.perform(Operations.trials, {}))).trials.filter(({ failure }) => !failure).length;
    for (let left = 60; left > 0 && (active().join() !== names.sort().join() || (await open()) > 0); left--)
      await this.lab.run(500);
    await this.lab.run(1000);
    this.expect(property, [active(), await open()], [names, 0]);
    const { text } = await this.ask((amf) => amf.perform(Operations.editable, {}));
    this.expect(OUTCOME, text.includes('"bad"'), false);
  }

  private async restartAll(meanwhile?: () => void): Promise<void> {
    for (const node of this.nodeIds) this.lab.powerOff(node);
    meanwhile?.();
    this.lab.startAll();
    await this.lab.run(8000);
  }

  private fail(fails: (action: string, name: string, machine: AgentMachine) => boolean): void {
    for (const machine of this.lab.machines.values())
      machine.fault = (action, name) => (fails(action, name, machine) ? 1 : undefined);
  }

  private holderOf(resource: string): number {
    return this.nodeIds.find((node) => this.lab.machine(node).active.has(resource))!;
  }

  private count(call: string): number {
    return [...this.lab.machines.values()].flatMap(({ calls }) => calls.filter((one) => one === call)).length;
  }

  private expect(property: string, actual: unknown, wanted: unknown): void {
    const [got, expected] = [actual, wanted].map((one) => JSON.stringify(one));
    if (got !== expected) this.violate(property, `${got} instead of ${expected}`);
  }
}
