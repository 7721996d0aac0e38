import { findDirective, type Directive } from '../../base/directives/index.js';
import type { ConfigStore } from './store.js';

/** The directives in which nodes may differ. The keys have dots, so that Corosync stores them like any unknown key. */
const OF_NODE =
  /^nodelist\.node\.(?:\d+\.)?(system\.(?:http\w*|ipc_\w+|sched_rr|priority|busy_poll|move_to_root_cgroup|join_port)|logging\.\w+|(?:satellites|rings)\.listen)$/;

/** The directive that a key of a node section, such as `system.http`, overrides. */
export function nodeDirective(path: string): Directive | undefined {
  const own = OF_NODE.exec(path)?.[1];
  return own === undefined ? undefined : findDirective(own);
}

/** Applies the overrides of the node at this position. Returns whether it has any. */
export function applyNodeSettings(store: ConfigStore, position: number): boolean {
  const own = [...store.under(`nodelist.node.${position}.`)].filter(({ entry }) => nodeDirective(entry.path));
  for (const { entry, origin } of own) store.set({ ...entry, path: nodeDirective(entry.path)!.path }, origin);
  return own.length > 0;
}
