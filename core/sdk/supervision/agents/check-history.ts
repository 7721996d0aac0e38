import type { Store } from '../../../base/store.js';
import type { ActionResult, ResourceAction } from './agent.js';
import { hasSucceeded, resourceStateOf } from './results.js';

const KEY = 'agent-checks';
/** The oldest resources are forgotten beyond this number. */
const MAX_RESOURCES = 10_000;

/** The last result of a resource's `monitor`, or of a later start. */
export type LastCheck = 'stopped' | 'succeeded' | 'failed';

/**
 * Knows whose `monitor` can confirm a stop: that of a resource which it has once found not running. The `status` of some init scripts
 * always succeeds, and their stops would all fail.
 */
export class CheckHistory {
  private readonly checks = new Map<string, LastCheck>();
  private isSaved = true;

  constructor(private readonly store?: Store) {
    const text = new TextDecoder().decode(store?.load(KEY));
    for (const key of text.match(/.+/g) ?? []) this.checks.set(key, 'succeeded');
  }

  /** Undefined if the resource's `monitor` has never said "not running". */
  lastCheckOf(call: ResourceAction): LastCheck | undefined {
    return this.checks.get(keyOf(call));
  }

  note(call: ResourceAction, result: ActionResult): void {
    const key = keyOf(call);
    if (call.action === 'monitor' && ['stopped', 'dead'].includes(resourceStateOf(result))) {
      this.isSaved &&= this.checks.has(key);
      this.checks.set(key, 'stopped');
      if (this.checks.size > MAX_RESOURCES) this.checks.delete(this.checks.keys().next().value!);
    } else if (call.action !== 'stop' && this.checks.has(key))
      this.checks.set(key, hasSucceeded(call.action, result) ? 'succeeded' : 'failed');
    // The next daemon finds a started resource running, and cannot learn this itself.
    if (call.action !== 'start' || this.isSaved) return;
    this.isSaved = true;
    this.store?.save(KEY, new TextEncoder().encode([...this.checks.keys()].join('\n')));
  }
}

function keyOf({ agent, instance }: ResourceAction): string {
  return JSON.stringify([instance, agent.kind === 'systemd' ? agent.unit : agent.path]);
}
