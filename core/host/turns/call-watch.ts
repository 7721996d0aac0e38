import { HOOK_BITS, SamplerCell, type CallSampler } from '../../base/call-sampler.js';
import { withName } from '../../base/node-list.js';
import { printable } from '../../base/printable.js';
import type { Stopwatch } from '../../base/stopwatch.js';
import type { Plugin } from '../contract/plugin.js';
import type { ServiceHostDependencies } from '../service-host.js';

/** A call that takes this fraction of the token timeout is logged. */
const WARN_FRACTION = 0.25;
const HOOK_MASK = (1 << HOOK_BITS) - 1;
/** A plugin may make up the names of its callbacks. */
const MAX_HOOKS = 4096;
const OTHER_HOOK = 'a callback';
const { SITE, IS_ARMED, SAMPLED_SERVICE, HAS_SAMPLE } = SamplerCell;

type Dependencies = Pick<ServiceHostDependencies, 'ring' | 'loggerOf' | 'stopwatch' | 'sampler'>;

/**
 * Logs the service that blocks the event loop. The token waits meanwhile. After a token timeout the ring is re-formed and all services
 * synchronize again, so a service that synchronizes slowly can keep the ring from ever stabilizing.
 */
export interface CallWatch {
  /** Call it before the plugin's first `siteOf`. */
  add(plugin: Plugin): void;
  /** The number of one hook of a service. */
  siteOf(service: string, hook: string): number;
  /** A call begins. Pass the result to `leave`, also after an exception. Calls may be nested. */
  enter(site: number): number;
  leave(outer: number): void;
}

/** Nothing is measured on virtual time. */
const UNWATCHED: CallWatch = { add: () => undefined, siteOf: () => 0, enter: () => 0, leave: () => undefined };

export function callWatch(node: Dependencies): CallWatch {
  if (node.sampler !== undefined) return new SampledCalls(node, node.sampler);
  return node.stopwatch === undefined ? UNWATCHED : new TimedCalls(node, node.stopwatch);
}

export function watched<T>(watch: CallWatch, service: string, hook: string, call: () => T): T {
  const outer = watch.enter(watch.siteOf(service, hook));
  try {
    return call();
  } finally {
    watch.leave(outer);
  }
}

/** Numbers the services and the hooks, and names them in the log. */
class Sites {
  private readonly plugins = new Map<number, Pick<Plugin, 'name' | 'version' | 'service'>>();
  /** By name, because services may share an id. */
  private readonly serviceBits = new Map<string, number>();
  private readonly hooks = new Map<string, number>();

  constructor(private readonly node: Dependencies) {}

  add(plugin: Plugin): void {
    const { name } = plugin.service;
    const bits = this.serviceBits.get(name) ?? (this.serviceBits.size + 1) << HOOK_BITS;
    this.serviceBits.set(name, bits);
    // The manifest would keep the code of an unloaded service.
    this.plugins.set(bits, { name: plugin.name, version: plugin.version, service: plugin.service });
    this.node.sampler?.setText(
      bits,
      `service ${name} has been blocking the event loop of node ${withName(this.node.ring.nodeId, this.node.loggerOf('MAIN'))} for {ms} ms, in {hook}. If that does not ` +
        `end, kill the process with SIGKILL, and start it without plugin ${printable(plugin.name)} or with a corrected one`,
    );
  }

  siteOf(service: string, hook: string): number {
    let number = this.hooks.get(hook);
    if (number === undefined) {
      if (this.hooks.size >= MAX_HOOKS && hook !== OTHER_HOOK) return this.siteOf(service, OTHER_HOOK);
      this.hooks.set(hook, (number = this.hooks.size));
      this.node.sampler?.setText(number, printable(String(hook)));
    }
    return this.serviceBits.get(service)! | number;
  }

  protected get limitMs(): number {
    return this.node.ring.failureTimeoutMs * WARN_FRACTION;
  }

  protected report(site: number, ms: number, cpuMs: number): void {
    const { ring, loggerOf } = this.node;
    const plugin = this.plugins.get(site & ~HOOK_MASK)!;
    const [service, hook] = [`service ${plugin.service.name}`, [...this.hooks.keys()][site & HOOK_MASK]];
    loggerOf('MAIN').log(
      'warning',
      `${service} blocked the event loop for ${Math.round(ms)} ms in ${hook} (${Math.round(cpuMs)} ms of CPU time). ` +
        `The token times out after ${ring.failureTimeoutMs} ms: the ring is then re-formed, possibly repeatedly. Increase totem.token on all nodes, ` +
        `reduce the state of ${service}, and report it to the author of plugin ${plugin.name} ${plugin.version}`,
    );
  }
}

/** A call costs two stores, and reads no clock. The consecutive calls of a service in one turn count together. */
class SampledCalls extends Sites implements CallWatch {
  private readonly cells: Int32Array;
  /** By service: its last reading in this turn that is above the limit. */
  private readonly slow = new Map<number, [site: number, ms: number, cpuMs: number]>();
  private awaitsTurnEnd = false;

  constructor(
    node: Dependencies,
    private readonly sampler: CallSampler,
  ) {
    super(node);
    this.cells = sampler.cells;
  }

  enter(site: number): number {
    const { cells } = this;
    const outer = cells[SITE]!;
    if (outer !== 0 && cells[HAS_SAMPLE] !== 0) this.readSample();
    cells[SITE] = site;
    if (cells[IS_ARMED] === 0) this.sampler.arm(this.limitMs);
    return outer;
  }

  leave(outer: number): void {
    const { cells } = this;
    if (cells[HAS_SAMPLE] !== 0) this.readSample();
    cells[SITE] = outer;
  }

  private readSample(): void {
    const { cells, sampler } = this;
    const site = cells[SITE]!;
    const service = site & ~HOOK_MASK;
    cells[HAS_SAMPLE] = 0;
    const ms = service === cells[SAMPLED_SERVICE] ? sampler.elapsed(false) : 0;
    if (ms >= this.limitMs) this.slow.set(service, [site, ms, sampler.elapsed(true)]);
    if (!this.awaitsTurnEnd) sampler.afterTurn(this.turnEnded);
    this.awaitsTurnEnd = true;
  }

  private readonly turnEnded = (): void => {
    this.awaitsTurnEnd = false;
    this.cells[SAMPLED_SERVICE] = 0;
    for (const reading of this.slow.values()) this.report(...reading);
    this.slow.clear();
  };
}

/** Without a second thread, each call is timed, and one that never returns is not logged. */
class TimedCalls extends Sites implements CallWatch {
  private readonly begun: ReturnType<Stopwatch>[] = [];

  constructor(
    node: Dependencies,
    private readonly stopwatch: Stopwatch,
  ) {
    super(node);
  }

  enter(site: number): number {
    this.begun.push(this.stopwatch());
    return site;
  }

  leave(site: number): void {
    const [begun, now] = [this.begun.pop()!, this.stopwatch()];
    const ms = now.passedMs - begun.passedMs;
    if (ms >= this.limitMs) this.report(site, ms, now.workedMs - begun.workedMs);
  }
}
