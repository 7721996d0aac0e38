import type { Files, PluginContext } from 'chorale/sdk/engine';

/** An entry in one of these is a lockspace or a mount that outlives the daemon. */
const KERNEL_STATE = ['/sys/kernel/dlm', '/sys/fs/gfs', '/sys/fs/gfs2'];

/** The work on this node that would outlive its daemon. */
export class OwnWork {
  constructor(
    private readonly context: Pick<PluginContext, 'localWork'>,
    private readonly files: Files,
  ) {}

  get hasKernelState(): boolean {
    return KERNEL_STATE.some((directory) => (this.files.list?.(directory) ?? []).length > 0);
  }

  /** This node has no start record, lockspace or mount. */
  get isIdle(): boolean {
    return (this.context.localWork?.() ?? []).every(({ work }) => work === 'none') && !this.hasKernelState;
  }

  /** It may have work that is not frozen. */
  get isActive(): boolean {
    return this.context.localWork?.().some(({ work }) => work !== 'none' && work !== 'frozen') === true;
  }

  /** The cluster has workloads, and each of them is frozen. */
  get areAllFrozen(): boolean {
    const all = this.context.localWork?.().map(({ clusterWork }) => clusterWork) ?? [];
    return all.includes('frozen') && !all.includes('supervised');
  }

  /** This node supervises no workload, and a fencing of the absent nodes would not let it start one. */
  get awaitsAbsentNodes(): boolean {
    const all = this.context.localWork?.() ?? [];
    return (
      all.some(({ awaitsAbsentNodes }) => awaitsAbsentNodes) &&
      all.every(({ work }) => work === 'none' || work === 'frozen' || work === 'unknown')
    );
  }

  /** All start records have been read. */
  get isKnown(): boolean {
    return this.context.localWork?.().some(({ work }) => work === 'unknown') !== true;
  }

  /** It has work that its manager does not want here. */
  get hasLeftovers(): boolean {
    return this.context.localWork?.().some(({ work }) => work === 'leftover') === true;
  }

  /**
   * The reason why this node must stay in the fence domain. `isUnloaded`: an operator ends fencing here, so the work of the engines that go on does
   * not count. Their peers demand the fencing of a node that is lost with it.
   */
  obstacleToLeaving(isUnloaded = false): string | undefined {
    if (this.hasKernelState) return 'has DLM lockspaces or GFS2 mounts';
    const { service, work } =
      this.context
        .localWork?.()
        .find((one) => one.work !== 'none' && one.work !== 'frozen' && (one.hasEnded || !isUnloaded)) ?? {};
    if (service === undefined) return undefined;
    return work !== 'unknown' ? `still has work of ${service}` : `has not read the start records of ${service}`;
  }
}
