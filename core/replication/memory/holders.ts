import { nodeList, withName, type NodeNames } from '../../base/node-list.js';
import { stays, type Departure, type DepartureAnswer } from '../../host/contract/departure.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { NO_STATE } from '../transfer/hellos.js';

/** The members of the last catch-up or fetch by their state, until this node has that. */
export class TransferHolders {
  lineages = new Map<string, readonly number[]>();

  /** A member uses what it has received only at the end. In a merge, every member lacks something. */
  checkDeparture(departure: Departure, progress: number, names: NodeNames): DepartureAnswer {
    const { holders } = this;
    const catchingUp = [...(this.lineages.get(NO_STATE) ?? []), ...(holders.length > 1 ? holders.flat() : [])];
    const answer = { catchingUp: catchingUp.sort((a, b) => a - b), progress };
    const lost = holders.find((nodes) => !nodes.some((node) => stays(departure, node)));
    if (lost === undefined) return answer;
    return {
      ...answer,
      obstacle: `its state is still being transferred from ${nodeList(lost, names)}`,
      losesState: true,
    };
  }

  /** @param arrived the members that have brought a state to the next ring */
  logLostStates({ log, nodeId }: PluginContext, service: string, arrived: readonly number[]): void {
    // A member that had no state may have received all of it.
    if (this.lineages.get(NO_STATE)?.some((node) => arrived.includes(node)) === true) return;
    for (const nodes of this.holders) {
      if (nodes.some((node) => node === nodeId || arrived.includes(node))) continue;
      log.log(
        'error',
        `Service ${service} on node ${withName(nodeId, log)} has lost the state of ${nodeList(nodes, log)}, which left during the ` +
          'transfer. It returns only if that daemon still runs',
      );
    }
  }

  clear(): void {
    this.lineages = new Map();
  }

  /** The holders of each state. */
  private get holders(): (readonly number[])[] {
    return [...this.lineages].flatMap(([lineage, nodes]) => (lineage === NO_STATE ? [] : [nodes]));
  }
}

/** The answer to a departure of all holders of a state that has something to keep. */
export function checkLastHolders(
  { cluster, ring, log }: PluginContext,
  departure: Departure,
  holders: readonly number[],
  storesState: boolean,
): DepartureAnswer {
  const others = [...(cluster?.rules().votes.keys() ?? [])].filter((node) => stays(departure, node));
  const obstacle = `its state is only in the memory of ${nodeList(holders, log)}`;
  const isPermanent = others.length > 0 && others.every((node) => ring.servicesOf?.(node) !== undefined);
  // The others could not serve until this node returns with its snapshot.
  const isStored = departure.kind === 'stop' && storesState;
  if (isStored && others.length === 0) return {};
  const loss = isStored ? {} : { losesState: true };
  if (!isPermanent) return { obstacle, ...loss };
  return { obstacle: `${obstacle}; run the service on another node`, ...loss, isPermanent };
}
