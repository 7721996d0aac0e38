import { nodeList, withName, type NodeNames } from '../../../base/node-list.js';
import {
  describeBundle,
  isPlugin,
  type Change,
  type ChangeResult,
  type DeployedBundle,
} from '../../../client/protocol/deployment.js';
import { DeployedService } from './deployed-service.js';
import type { DeploymentEngine } from './engine.js';
import { Operations } from './operations.js';
import { notDeployed, viewOf } from './state.js';

/** Members switch at slightly different times, and report once a second, so a failure counts only when it has lasted this long. */
const FAILURE_MS = 2500;

/** An operator's change, as its daemon sees it. */
export interface Progress {
  /** The object of its wait, as in "node 2 to try the bundle". */
  waiting: string;
  /** Called once, unless the change is cancelled. */
  end(outcome: ChangeResult | Error): void;
}

interface Job {
  readonly id: number;
  readonly change: Change;
  readonly service: string;
  readonly progress: Progress;
  /** `proposing` and `committing` wait for the log. In `switching` the change is committed, and the members follow. */
  step: 'queued' | 'proposing' | 'trying' | 'committing' | 'switching';
  sentChunks: number;
  revision: number;
  failingSince: number | undefined;
  readonly notes: string[];
}

/** Leads the changes that operators have asked this node for. One at a time is between its proposal and its commit. */
export class Coordinator {
  private readonly jobs = new Map<number, Job>();

  constructor(private readonly engine: DeploymentEngine) {}

  get isBusy(): boolean {
    return this.jobs.size > 0;
  }

  /** @param id random, so that no entry of an earlier run of this node has it. The bundle of a deployment has loaded here */
  submit(id: number, change: Change, progress: Progress): void {
    const service = change.kind === 'deploy' ? change.release.outline.name : change.service;
    const start = { step: 'queued', sentChunks: 0, revision: 0, failingSince: undefined } as const;
    this.jobs.set(id, { id, change, service, progress, notes: [], ...start });
    this.engine.wake();
  }

  cancel(id: number): void {
    const step = this.jobs.get(id)?.step;
    if (step === 'proposing' || step === 'trying') this.engine.order(Operations.abort, {});
    this.jobs.delete(id);
  }

  /** Entries of this node may be lost, or be applied much later. */
  interrupt(cause: string): void {
    for (const job of this.jobs.values()) if (job.step !== 'queued') this.fail(job, cause);
  }

  proposed(id: number, refusal: string | undefined): void {
    const job = this.jobs.get(id);
    if (job === undefined) return;
    job.step = 'trying';
    if (refusal !== undefined) this.fail(job, refusal);
    else if (job.change.kind === 'deploy' && !isPlugin(job.change.release))
      this.engine.imports.passed(id, job.change.release);
  }

  committed(id: number, revision: number, refusal: string | undefined): void {
    const job = this.jobs.get(id);
    if (job === undefined) return;
    job.step = refusal === undefined ? 'switching' : 'queued';
    job.revision = revision;
    if (refusal !== undefined) this.fail(job, refusal);
  }

  reverted(revision: number, cause: string): void {
    for (const job of this.jobs.values())
      if (job.step === 'switching' && job.revision === revision)
        this.end(job, new Error(`the earlier code of service ${job.service} goes on serving, because ${cause}`));
  }

  proceed(): void {
    const { standing, isCurrent } = this.engine;
    const isOrdering = ({ step }: Job): boolean => step !== 'queued' && step !== 'switching';
    for (const job of this.jobs.values()) {
      if (standing.state === 'unavailable') this.fail(job, standing.text);
      else if (!isCurrent) job.progress.waiting = `the stored deployments (${standing.text || 'the ring is forming'})`;
      else if (job.step === 'switching') this.followSwitch(job);
      else if (job.step === 'trying') this.followTrial(job);
      else if (job.step !== 'queued') job.progress.waiting = 'the disks of the members';
      else if (![...this.jobs.values()].some(isOrdering)) this.begin(job);
      else job.progress.waiting = 'another change on this node';
    }
  }

  private begin(job: Job): void {
    const { engine } = this;
    const { id, change, service } = job;
    const before = engine.current.services.get(service);
    if (change.kind !== 'deploy' && before === undefined) return this.fail(job, notDeployed(service));
    if (change.kind === 'remove') {
      job.step = 'committing';
      return engine.order(Operations.remove, { id, service });
    }
    const exposure = change.kind === 'deploy' ? engine.context.exposure?.() : undefined;
    if (exposure !== undefined) return this.fail(job, `${exposure}. Then run "chorale reload"`);
    const bundle = change.kind === 'deploy' ? change.release : before!.previous;
    if (bundle === undefined) return this.fail(job, `service ${service} has no previous deployment`);
    const obstacle = isPlugin(bundle) ? engine.obstacleToPlugins : undefined;
    if (obstacle !== undefined) return this.fail(job, obstacle);
    const isSame = change.kind === 'deploy' && before?.current.hash === bundle.hash;
    if (isSame && engine.members.every((node) => engine.reportOf(node, service)?.state === 'serving')) {
      job.notes.push('This code was deployed already.');
      return this.committed(id, before.revision, undefined);
    }
    const serves = before === undefined || this.currentServes(job);
    if (serves === undefined) return;
    // After a failed migration the previous code still serves, and is the one to return to.
    const keepsPrevious = change.kind === 'deploy' && (isSame || !serves);
    const mayFound = engine.mayFound && !isPlugin(bundle);
    job.step = 'proposing';
    engine.order(Operations.propose, { id, release: bundle, base: before?.revision ?? 0, keepsPrevious, mayFound });
  }

  /** Undefined while the service's log has not decided that. Until then the state may need either stored bundle. */
  private currentServes(job: Job): boolean | undefined {
    const { loader, context } = this.engine;
    const deployed = loader.service(job.service);
    if (deployed?.serves !== undefined) return deployed.serves;
    const obstacle =
      loader.refusalOf(job.service) ?? (deployed instanceof DeployedService ? deployed.obstacle : undefined);
    job.progress.waiting = `the last deployment to take effect: ${deployed?.report?.text ?? 'it is being loaded'}`;
    if (this.hasLasted(job, obstacle !== undefined))
      this.fail(
        job,
        `the state of service ${job.service} is unknown on node ${withName(context.nodeId, context.log)}: ${obstacle!}`,
      );
    return undefined;
  }

  private hasLasted(job: Job, isFailing: boolean): boolean {
    const now = this.engine.context.clock.now();
    job.failingSince = isFailing ? (job.failingSince ?? now) : undefined;
    return now - (job.failingSince ?? now) >= FAILURE_MS;
  }

  private followTrial(job: Job): void {
    const { engine } = this;
    const { id, change, progress } = job;
    const proposal = engine.current.proposals.get(engine.context.nodeId);
    if (proposal?.id !== id)
      return this.fail(job, 'this node was cut off from the others meanwhile: repeat the command');
    const refusals = byText(engine.context.log, engine.members, (node) => engine.node.refusalOf(node));
    if (refusals !== '') return this.fail(job, `a member cannot run deployed services: ${refusals}`);
    const trialOf = (node: number) => engine.reports.get(node)?.trials.find((trial) => trial.id === id);
    const problems = byText(engine.context.log, engine.members, (node) => trialOf(node)?.problem);
    if (problems !== '') return this.fail(job, `${describe(proposal.release)} is refused ${problems}`);

    if (change.kind === 'deploy' && !engine.current.isStored(change.release)) {
      // A member that takes no code would have to stop its service at the first chunk.
      const exposed = byText(engine.context.log, engine.members, (node) => engine.reports.get(node)?.exposure);
      // The member may have reloaded its file since that report.
      if (this.hasLasted(job, exposed !== ''))
        return this.fail(job, `${describe(proposal.release)} is refused ${exposed}`);
      if (exposed !== '') return void (progress.waiting = 'all members to accept code');
      const silent = engine.members.filter((node) => !engine.reports.has(node));
      if (silent.length > 0) return void (progress.waiting = `${nodeList(silent, engine.context.log)} to report`);
      const stored = engine.current.chunksOf(change.release).length;
      progress.waiting = `the members to store the bundle (${Math.floor((10 * stored) / change.chunks.length) * 10} %)`;
      if (stored === job.sentChunks) engine.order(Operations.chunk, change.chunks[job.sentChunks++]!);
      return;
    }
    const trying = engine.members.filter((node) => trialOf(node) === undefined);
    if (trying.length > 0) return void (progress.waiting = `${nodeList(trying, engine.context.log)} to try the bundle`);
    // Members that run a file restart the service, and its timers would lose the time since its last entry.
    const hosted = engine.node.host().service(job.service);
    if (hosted?.ready && !isPlugin(proposal.release))
      hosted.runCallback('a deployment', () => hosted.durability!.barrier(() => undefined));
    job.step = 'committing';
    engine.order(Operations.commit, { id });
  }

  private followSwitch(job: Job): void {
    if (job.change.kind === 'remove') return this.followRemoval(job);
    const { engine } = this;
    const { service, notes } = job;
    const deployment = engine.current.services.get(service);
    if (deployment?.revision !== job.revision) return this.fail(job, 'another command has changed the service since');
    const hanging = engine.followers.filter((node) => engine.reportOf(node, service)?.awaitsDisk);
    const nodes = engine.followers.filter((node) => !hanging.includes(node));
    if (nodes.length === 0) return void (job.progress.waiting = 'the disks of the members');
    const states = nodes.map((node) => engine.viewOn(node, service).state);
    const causes = byText(engine.context.log, nodes, (node) => engine.viewOn(node, service).text);
    if (states.every((state) => state === 'serving')) {
      if (hanging.length > 0)
        notes.push(`It starts on ${nodeList(hanging, engine.context.log)} when the disk there works again.`);
      const fromFile = nodes.filter((node) => engine.reportOf(node, service)!.hasReplacedFile);
      if (fromFile.length > 0)
        notes.push(
          `It ran from a file on ${nodeList(fromFile, engine.context.log)}, which has no effect now: remove its "service" section, if it has one.`,
        );
      const warning = engine.loader.definedEngine(service)?.upgrade.warning;
      if (warning !== undefined) notes.push(`Warning: ${warning}.`);
      return this.end(job, { service, release: viewOf(deployment.current), nodes, notes });
    }
    job.progress.waiting = `the service to start ${causes}`.trimEnd();
    if (this.hasLasted(job, !states.includes('starting')))
      this.fail(job, `${describe(deployment.current)} does not serve ${causes}`);
  }

  private followRemoval(job: Job): void {
    const { engine } = this;
    const { service, notes } = job;
    const awaited = engine.current.removals.get(service) ?? [];
    const present = awaited.filter((node) => engine.followers.includes(node));
    const problemOf = (node: number) =>
      engine.reports.get(node)?.undeleted.find(({ name }) => name === service)?.problem;
    const problems = byText(engine.context.log, present, problemOf);
    if (problems !== '') return this.fail(job, `the state remains ${problems}`);
    if (present.length > 0)
      return void (job.progress.waiting = `${nodeList(present, engine.context.log)} to delete the state`);
    if (awaited.length > 0)
      notes.push(`Its state remains on ${nodeList(awaited, engine.context.log)} until Chorale runs there again.`);
    this.end(job, { service, nodes: engine.followers, notes });
  }

  private fail(job: Job, cause: string): void {
    const effect =
      job.step === 'switching'
        ? 'the change is committed, but'
        : job.step === 'committing'
          ? 'the change may or may not take effect (see "chorale service list"):'
          : 'nothing was changed:';
    this.end(job, new Error(`${effect} ${cause}`));
  }

  private end(job: Job, outcome: ChangeResult | Error): void {
    this.cancel(job.id);
    job.progress.end(outcome);
  }
}

/** As in "on nodes 1, 2: TEXT; on node 3: TEXT". Empty if no node has a text. */
function byText(names: NodeNames, nodes: readonly number[], textOf: (node: number) => string | undefined): string {
  const groups = new Map<string, number[]>();
  for (const node of nodes) {
    const text = textOf(node);
    if (text) groups.set(text, [...(groups.get(text) ?? []), node]);
  }
  return Array.from(groups, ([text, group]) => `on ${nodeList(group, names)}: ${text}`).join('; ');
}

function describe(bundle: DeployedBundle): string {
  return `${describeBundle(viewOf(bundle))} of service ${bundle.outline.name}`;
}
