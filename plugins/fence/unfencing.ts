import type { Timer } from 'chorale/sdk/engine';
import { unfenceNode } from './agents/actions.js';
import type { Dependencies } from './dependencies.js';

/** Enables this node's fabric ports before it takes work, and retries until that succeeds. */
export class Unfencing {
  isDone = false;
  /** The error of the last attempt. */
  error = '';
  private cancel: (() => void) | undefined;
  private readonly pause: Timer;

  constructor(private readonly dependencies: Dependencies) {
    this.pause = dependencies.clock.timer(dependencies.changed);
  }

  /** `mayUnfence`: this node is a member of a quorate domain. Otherwise it could undo its own fencing. */
  update(mayUnfence: boolean): void {
    const { agents, inventory, configuration, log, nodeId, changed } = this.dependencies;
    if (!mayUnfence) {
      this.cancel?.();
      this.cancel = undefined;
      return;
    }
    if (this.isDone || this.cancel !== undefined || this.pause.running) return;
    const node = configuration().nodes.find((one) => one.nodeId === nodeId);
    // A node with an error in its unfence devices has none.
    if (node === undefined || node.unfence.length === 0) {
      this.error = node?.unfenceProblem ?? '';
      this.isDone = this.error === '';
      return;
    }
    let isOver = false;
    const cancel = agents.run(unfenceNode(node, inventory), ({ ok, text }) => {
      if (ok) log.log('notice', `unfence ${node.name} success`);
      else if (text !== this.error) log.log('error', `unfence ${node.name} failed, so it takes no work: ${text}`);
      isOver = true;
      this.cancel = undefined;
      this.isDone = ok;
      this.error = text;
      if (!ok) this.pause.start(configuration().retryMs);
      changed();
    });
    if (!isOver) this.cancel = cancel;
  }
}
