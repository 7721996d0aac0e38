import { runOfOwner } from 'chorale/sdk/engine';
import type { LostNodes } from './lost-nodes.js';
import type { NodeDuty } from './node/duty.js';
import { Operations } from './operations.js';
import type { Replica } from './replica.js';

interface Dependencies {
  readonly duty: NodeDuty;
  readonly lostNodes: LostNodes;
  /** This node's own announcement that it serves, or no longer does, has been delivered. */
  announced(on: boolean, life: number): void;
}

/** Serves what nodes report of themselves and their components. */
export function serveNodes(replica: Replica, { duty, lostNodes, announced }: Dependencies): void {
  const { fromNodes, state, rules } = replica;
  fromNodes(Operations.serving, ({ on, life }, { node, owner }) => {
    const { serving } = state();
    const isSame = on && serving.get(node)?.life === life;
    if (!isSame) {
      const name = replica.hostOf(node);
      if (on) serving.set(node, { run: runOfOwner(owner), life, name });
      else serving.delete(node);
      // An earlier fencing says nothing about what it starts from now on.
      if (on && state().leftovers.nodes.get(node)?.isFenced) state().leftovers.nodes.delete(node);
    }
    if (node === replica.context.nodeId) announced(on, life);
    if (!isSame) replica.membersChanged(node);
  });
  fromNodes(Operations.departing, ({ on }, { node, owner }) => {
    if (!rules.has('handovers')) return;
    if (on) state().departing.set(node, runOfOwner(owner));
    else state().departing.delete(node);
    state().model?.reconsider();
  });
  fromNodes(Operations.reported, ({ reports, leftovers }, { node }) => {
    for (const report of reports)
      for (const model of [state().model, duty.privateModel])
        model?.ordered(report.component, report.order, report.ok, report);
    if (leftovers?.failed.length || reports.some(({ ok }) => !ok)) lostNodes.stopFailures.wake();
    if (leftovers === undefined || !rules.has('leftovers')) return;
    state().leftovers.reported(node, replica.hostOf(node), leftovers);
    lostNodes.fenceWatch.wake();
    replica.membersChanged(undefined);
  });
  fromNodes(Operations.failed, ({ component: name, recovery, cause, life }) => {
    const component = state().model?.cluster.components.get(name);
    if (component !== undefined) state().model!.error(component, recovery, cause, life);
  });
  fromNodes(Operations.late, ({ invocation }, { node }) => {
    state().model?.answered(invocation, false);
    duty.answered(node, invocation, false);
  });
}
