import { LATER, assertFromNode, runOfOwner, type PluginContext } from 'chorale/sdk/engine';
import { SaError, type Nothing, type Operation } from 'chorale/sdk/library';
import { basisOf } from './quorum-guard.js';
import type { LocalNode } from '../node/local-node.js';
import { NodeOperations, Operations } from '../protocol.js';
import type { Report } from './reports.js';
import type { DomainHandler, OperationServer } from '../server.js';

const MAX_TEXT_LENGTH = 1000;
const limited = (text: string): string => text.slice(0, MAX_TEXT_LENGTH);

/** Serves the ordered messages of the nodes. */
export function serveNodes(server: OperationServer, local: LocalNode, { nodeId, log }: PluginContext): void {
  const serve = <Q>(operation: Operation<Q, Nothing>, handle: DomainHandler<Q, void>): void =>
    server.ordered(operation, (request, domain, cause, context) => {
      assertFromNode(context);
      handle(request, domain, cause, context);
      return LATER;
    });
  serve(NodeOperations.confirm, ({ ring, startup, watchdogMs, report: json }, domain, cause) => {
    if (ring !== domain.ring) return;
    const report = json === '' ? undefined : (JSON.parse(json) as Report);
    if (report !== undefined) domain.report(cause.reporter, report);
    domain.confirm(startup, watchdogMs, cause);
    if (cause.reporter !== nodeId) return;
    if (report === undefined) local.executor.isConfirming = false;
    else local.admission.recordDelivery(report);
  });
  serve(NodeOperations.begin, ({ ring, node, caseId }, domain, { reporter }, { owner, sequence }) => {
    if (ring !== domain.ring) return;
    domain.begin(node, caseId, { id: sequence, executor: reporter, run: runOfOwner(owner) });
    if (reporter === nodeId) local.executor.began(node);
  });
  serve(NodeOperations.result, (result, domain, cause) =>
    result.evidence === undefined
      ? domain.finish({ ...result, text: limited(result.text) }, cause)
      : local.evidence.receive(result.evidence, cause),
  );
  serve(NodeOperations.expired, ({ ring, node, caseId }, domain, cause) => {
    if (ring === domain.ring && domain.state.records.get(node)?.case?.id === caseId)
      domain.fenced(node, 'watchdog', 'its watchdog has expired', cause);
  });
  serve(NodeOperations.demand, ({ ring, node }, domain, _cause, { sequence }) => {
    if (ring === domain.ring) domain.demand(node, `${ring}#${sequence}`);
  });
  serve(NodeOperations.membership, (membership, domain, cause) => {
    domain.declare(cause.reporter, membership, cause);
    if (cause.reporter === nodeId) local.isDeclaring = false;
  });
  serve(NodeOperations.readmit, (_nothing, domain, cause) => {
    domain.readmit(cause.reporter, cause);
    if (cause.reporter === nodeId) local.isReentering = false;
  });
  serve(NodeOperations.external, ({ ring, node }, domain, cause) => {
    // On a later ring the node may be back from that fencing.
    const isBack = ring !== domain.ring && domain.members.includes(node);
    if (!isBack && domain.state.stateOf(node) !== 'fenced') domain.fenced(node, 'external', 'by fence_node', cause);
  });
  serve(NodeOperations.override, ({ node, caseId }, domain, cause) => {
    if (domain.state.records.get(node)?.case?.id === caseId)
      domain.fenced(node, 'operator', 'acknowledged by fence_ack_manual', cause);
  });
  serve(NodeOperations.monitored, ({ device, error }, { state }) => {
    if (error === '') state.deviceErrors.delete(device);
    else state.deviceErrors.set(device, error);
    if (error === '') log.log('notice', `fence device ${device} works again`);
    else log.log('error', `fence device ${device} fails: ${error}. See "chorale fence check"`);
  });
}

/** Serves the clients' requests that change the domain. */
export function serveRequests(server: OperationServer, local: LocalNode): void {
  server.ordered(Operations.fence, ({ node, by, sinceMs, basis }, domain, cause, { owner, call, sequence }) => {
    if (basis !== undefined && basis !== basisOf(domain)) return {};
    const record = domain.state.records.get(node);
    if (sinceMs !== undefined) {
      const isDown = record?.state === 'fenced' && !domain.members.includes(node);
      if (isDown || (record?.lastFence?.timeMs ?? -Infinity) >= sinceMs) return {};
      // dlm_controld asks after each boot. This node's own record may decide, because no other node applies the request.
      if (domain.members.length === 1 && local.awaitsPeer(node))
        throw new SaError(
          'ERR_FAILED_OPERATION',
          'it may be serving behind a broken network: repair the network, or run "chorale fence node"',
        );
    }
    if (domain.executorsAgainst(node).length === 0)
      throw new SaError('ERR_FAILED_OPERATION', 'no other member of the fence domain could run the agent');
    domain.request(node, limited(by), { owner, call }, `${domain.ring}#${sequence}`, cause);
    return LATER;
  });
  server.ordered(Operations.acknowledge, ({ node, by }, domain, cause) => {
    if (!domain.acceptsAcknowledgement(node))
      throw new SaError('ERR_NOT_EXIST', 'the node is not waiting to be fenced: see "chorale fence status"');
    domain.fenced(node, 'operator', `acknowledged by ${limited(by)}`, cause);
    return {};
  });
  server.local(Operations.join, () => {
    local.join();
    return {};
  });
  server.local(Operations.leave, () => {
    const obstacle = local.work.obstacleToLeaving();
    if (obstacle !== undefined) throw new SaError('ERR_BUSY', `this node ${obstacle}: move or stop that first`);
    local.leave();
    return {};
  });
}
