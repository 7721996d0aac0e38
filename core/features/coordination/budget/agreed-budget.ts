import { HEAP_SHARES, MAX_HEAP_BYTES } from '../../../base/ais-limits.js';
import { BUDGET_BYTES } from '../../../base/budget-settings.js';
import { withName } from '../../../base/node-list.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import type { Participant } from '../../../replication/state-transfer.js';
import { BudgetAnnouncement } from './announcement.proto.js';
import type { Budget, SharedHeap } from './budget.js';
import type { HeapView } from './heap-pool.js';

export interface BudgetHost {
  /** The state's name in messages. */
  readonly subject: string;
  readonly setting: string;
  participants(): ReadonlyMap<number, Participant>;
  /** The budget of a member without a setting. */
  defaultBytes(): number;
  /** Only where each node checks each change: whether all members of the epoch know budgets. */
  isKnown?(): boolean;
  /** The listed nodes that did not when they were last members. Undefined without a state. */
  outdated?(): number[] | undefined;
  /** Only where one node checks a change: see `HeapPool`. */
  readonly sharedHeap?: HeapView | undefined;
}

/**
 * Each member announces its setting and its heap in the first entry of an epoch, and the lowest apply. So the budget changes at the
 * same position of the log on every node, also in a replay.
 */
export class AgreedBudget {
  private own: number;
  private heapBytes: number | undefined;
  private last: { participants: unknown; defaultBytes: number; isKnown: boolean; budget: Budget } | undefined;

  constructor(
    readonly context: PluginContext,
    readonly host: BudgetHost,
  ) {
    this.own = this.read(0);
    // A plugin's test may give its node a fake that has only the methods which that plugin calls.
    context.configuration?.follow?.(host.setting, () => {
      const before = this.own;
      this.own = this.read(before);
      if (this.own !== before) context.synchronizeAgain?.();
    });
  }

  get announcement(): Uint8Array {
    this.heapBytes ??= Math.min(this.context.machine.heapBytes?.() ?? Infinity, MAX_HEAP_BYTES);
    const nodes = this.host.outdated?.();
    return BudgetAnnouncement.encode({
      bytes: this.own,
      heapBytes: this.heapBytes,
      ...(nodes && { outdated: { nodes } }),
    });
  }

  get current(): Budget {
    const { host, last } = this;
    const participants = host.participants();
    const defaultBytes = host.defaultBytes();
    const isKnown = host.isKnown?.() !== false;
    if (last?.participants === participants && last.defaultBytes === defaultBytes && last.isKnown === isKnown)
      return last.budget;
    return (this.last = { participants, defaultBytes, isKnown, budget: this.agree(isKnown) }).budget;
  }

  /** Unlike `current`, it may differ between the nodes. */
  get shared(): SharedHeap | undefined {
    return this.host.sharedHeap?.(this.current.heapBytes / HEAP_SHARES.state);
  }

  /** The members that ask for each size. */
  get settings(): Map<number, number[]> {
    const settings = new Map<number, number[]>();
    for (const { node, bytes } of this.announced) settings.set(bytes, [...(settings.get(bytes) ?? []), node]);
    return settings;
  }

  private get announced(): (BudgetAnnouncement & { node: number })[] {
    return [...this.host.participants()].flatMap(([node, { announcement }]) => {
      const one = BudgetAnnouncement.decode(announcement);
      return one.heapBytes === 0 ? [] : { ...one, node, bytes: one.bytes || this.host.defaultBytes() };
    });
  }

  private agree(isKnown: boolean): Budget {
    const { announced, host } = this;
    const participants = host.participants();
    // Release 0.7.0 also waits for an absent node that knew no budget. One member that has seen it upgraded suffices.
    const lists = announced.flatMap(({ outdated }) => outdated ?? []);
    const isAwaited = (node: number): boolean =>
      !participants.has(node) && lists.every(({ nodes }) => nodes.includes(node));
    return {
      setting: host.setting,
      bytes: announced.length === 0 ? host.defaultBytes() : Math.min(...announced.map(({ bytes }) => bytes)),
      heapBytes: Math.floor(
        HEAP_SHARES.state * Math.min(MAX_HEAP_BYTES, ...announced.map(({ heapBytes }) => heapBytes)),
      ),
      isFixed: !isKnown || announced.length < participants.size || lists[0]?.nodes.some(isAwaited) === true,
    };
  }

  /** The file is validated, but a client can store anything in cmap. */
  private read(previous: number): number {
    const { configuration, log, nodeId } = this.context;
    const { min, max } = BUDGET_BYTES;
    const stored = configuration?.get?.(this.host.setting);
    if (stored === undefined) return 0;
    const bytes = typeof stored === 'bigint' ? Number(stored) : stored;
    if (typeof bytes === 'number' && Number.isInteger(bytes) && bytes >= min && bytes <= max) return bytes;
    log.log(
      'warning',
      `Node ${withName(nodeId, log)} ignores ${this.host.setting} in cmap: set an integer from ${min} to ${max}`,
    );
    return previous;
  }
}
