import { isPlugin, type DeployedBundle } from '../../../client/protocol/deployment.js';
import type { DeploymentActions, Report } from './contract.js';
import type { DeploymentEngine } from './engine.js';
import { bundlesOf } from './state.js';

/** The interval at which a stored bundle that does not load is tried again. */
const RETRY_MS = 60_000;

/** Finds out whether proposed and stored bundles load on this node. It tries one at a time, to spare the machine. */
export class Imports {
  /** The problem, if any, by the id of a proposal. */
  private readonly proposals = new Map<number, string | undefined>();
  /** By the id of a bundle. */
  private readonly bundles = new Map<number, { readonly problem: string | undefined; readonly at: number }>();
  private isTrying = false;

  constructor(
    private readonly engine: DeploymentEngine,
    private readonly actions: DeploymentActions,
  ) {}

  get trials(): Report['trials'] {
    return [...this.engine.current.proposals.values()].flatMap(({ id, release: bundle }) => {
      const problem = this.engine.loader.objectionTo(bundle) ?? this.proposals.get(id);
      return problem !== undefined ? { id, problem } : this.proposals.has(id) ? { id } : [];
    });
  }

  /** Undefined also while it is unknown. */
  problemOf({ id }: DeployedBundle): string | undefined {
    return this.bundles.get(id)?.problem;
  }

  /** Undefined until it is tried. */
  loads(bundle: DeployedBundle): boolean | undefined {
    return this.bundles.has(bundle.id) ? this.problemOf(bundle) === undefined : undefined;
  }

  /** The bundle of a proposal has loaded. */
  passed(proposal: number, bundle: DeployedBundle): void {
    this.proposals.set(proposal, undefined);
    this.bundles.set(bundle.id, { problem: undefined, at: 0 });
  }

  proceed(): void {
    const { current, context, loader } = this.engine;
    const proposals = [...current.proposals.values()];
    const stored = [...current.services.values()].flatMap(bundlesOf);
    for (const id of this.proposals.keys()) if (!proposals.some((one) => one.id === id)) this.proposals.delete(id);
    const used = new Set([...stored, ...proposals.map(({ release: bundle }) => bundle)].map(({ id }) => id));
    for (const id of this.bundles.keys()) if (!used.has(id)) this.bundles.delete(id);
    if (this.isTrying) return;

    const proposal = proposals.find(({ id, release: bundle }) => !this.proposals.has(id) && current.isStored(bundle));
    if (proposal !== undefined) {
      return this.attempt(proposal.release, (problem) => {
        if (problem !== undefined) return void this.proposals.set(proposal.id, `its bundle does not load: ${problem}`);
        this.passed(proposal.id, proposal.release);
        if (isPlugin(proposal.release)) this.proposals.set(proposal.id, loader.tryPlugin(proposal.release));
      });
    }
    const isDue = (one: DeployedBundle): boolean =>
      this.problemOf(one) !== undefined && context.clock.now() - this.bundles.get(one.id)!.at >= RETRY_MS;
    const needed = [...current.services].flatMap(([name, deployment]) => loader.neededBundles(name, deployment));
    const bundle = needed.find(({ id }) => !this.bundles.has(id)) ?? needed.find(isDue);
    if (bundle !== undefined)
      this.attempt(bundle, (problem) => this.bundles.set(bundle.id, { problem, at: context.clock.now() }));
  }

  private attempt(bundle: DeployedBundle, done: (problem?: string) => void): void {
    this.isTrying = true;
    this.actions.tryImport(bundle, this.engine.current.chunksOf(bundle), (problem) => {
      this.isTrying = false;
      done(problem);
      this.engine.wake();
    });
  }
}
