import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../base/errors.js';
import { provide, type CapabilityUser } from '../../host/contract/capabilities.js';
import type { MaintenanceReply, MaintenanceRequest } from '../../client/protocol/maintenance.js';
import { Refusal } from '../../client/protocol/refusals.js';
import { START_CHECK, type StartCheck } from '../../services/maintenance/contract.js';
import type { MaintenanceEngine } from '../../services/maintenance/engine.js';
import { maintenancePlugin } from '../../services/maintenance/index.js';
import { MAINTENANCE_ENGINE } from '../../services/tokens.js';
import { unlessDisplaced } from './displaceable.js';
import { portsPart } from './machine.js';
import { definePurePart, later, optional, type Part } from './part.js';
import { recorderPart } from './recorder.js';
import { validationPart } from './validation.js';

/** A waiting command gets a reply this often, so that it notices a daemon that hangs. */
const REPLY_MS = 500;

interface RunningDrain {
  text: string;
  readonly refusal: Promise<string | undefined>;
}

/** The maintenance service, and the requests of `chorale node drain` and `resume`. */
export const maintenancePart = definePurePart('maintenance', {
  uses: { recorder: recorderPart, ports: portsPart, validation: later(optional(validationPart)) },
  create: (daemon, { recorder: { command }, ports: { ports }, validation }): Part => {
    const drains = new WeakMap<AbortSignal, RunningDrain>();
    const plugin = maintenancePlugin(() => daemon.node.host, true);
    const services = unlessDisplaced(daemon, plugin, 'this node cannot be drained. Give it another id and name');
    let lastId = 0;

    const begin = (
      engine: MaintenanceEngine,
      { nodeId, skipsStartCheck = false }: MaintenanceRequest,
      closed: AbortSignal,
    ): RunningDrain => {
      const id = ++lastId;
      const refusal = new Promise<string | undefined>((done) =>
        command('drain', { id, nodeId, skipsStartCheck }, () => {
          const cancel = engine.drain(
            nodeId,
            'stop',
            { done, waiting: (text) => (drain.text = text) },
            skipsStartCheck,
          );
          // The connection closes inside a call of the node.
          closed.addEventListener('abort', () => setImmediate(() => command('cancelDrain', { id }, cancel)));
        }),
      );
      const drain = { text: '', refusal };
      drains.set(closed, drain);
      return drain;
    };

    const maintain = async (request: MaintenanceRequest, closed: AbortSignal): Promise<MaintenanceReply> => {
      const { kind, nodeId } = request;
      const { node, config } = daemon;
      const engine = node.host.runningEngine(MAINTENANCE_ENGINE);
      if (!engine) throw new Error('the maintenance service does not run on this node: see its log');
      if (![node.nodeId, ...node.members].includes(nodeId) && !config.nodes.some((one) => one.nodeId === nodeId))
        throw new Refusal('node-unknown', `there is no node ${nodeId}: see "chorale node list"`);
      if (kind === 'resume') {
        const refusal = await new Promise<string | undefined>((done) =>
          command('resume', { nodeId }, () => engine.resume(nodeId, done)),
        );
        if (refusal !== undefined) throw new Error(`node ${nodeId} cannot be resumed: ${refusal}`);
        return {};
      }
      const drain = drains.get(closed) ?? begin(engine, request, closed);
      const refusal = await Promise.race([drain.refusal, sleep(REPLY_MS, null, { ref: false })]);
      if (refusal === null) return { waiting: drain.text };
      drains.delete(closed);
      if (refusal !== undefined) throw new Error(`node ${nodeId} cannot be drained: ${refusal}`);
      return { keepsWorkloads: !engine.members.states.has(nodeId) };
    };

    const startCheck =
      (user: CapabilityUser): StartCheck =>
      (done) => {
        const port = ports.once(user, 'the check of a start', done);
        // A replay has no validator, and gets the result from its recording.
        void validation()
          ?.restartProblem()
          .catch(messageOf)
          .then((problem) => port.emit(problem));
      };
    return { services, capabilities: provide(START_CHECK, startCheck), control: { maintain } };
  },
});
