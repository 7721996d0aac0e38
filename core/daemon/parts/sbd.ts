import type { Clock } from '../../base/clock.js';
import { KNOWN_GROUPS } from '../../base/known-groups.js';
import type { Logger } from '../../base/logger.js';
import { withName } from '../../base/node-list.js';
import { IsolatedTransport } from '../../totem/net/isolated-transport.js';
import type { Transport } from '../../totem/net/transport.js';
import { findProcess } from '../../platform/find-process.js';
import { nodeClock } from '../../platform/node-clock.js';
import { hasHostNames } from '../../client/protocol/libqb/names.js';
import { QUORUM } from '../../host/contract/roles.js';
import { dependencies } from './dependencies.js';
import { nodesIn, peersPart } from './network.js';
import { definePart, type Part } from './part.js';

const POLL_MS = 50;

/**
 * Beside sbd, a node joins the others only when Pacemaker's controller has connected to it.
 *
 * If a restarted node appears without its controller, the other nodes' Pacemaker fences it, and with watchdog-only sbd that is a mere
 * wait for the reset. But sbd sees a healthy cluster again, and resets nothing: the resources then run twice. Corosync avoids that only
 * because its links need most of a token timeout to come up.
 */
export const sbdPart = definePart('sbd', {
  uses: { options: dependencies.options, peers: peersPart },
  create: (daemon, { options, peers }): Part => {
    const { config } = daemon;
    // Pacemaker connects only to the host's default daemon.
    const servesPacemaker = config.system.instance === undefined && hasHostNames(options.socketPath);
    if (!servesPacemaker || findProcess('sbd') === undefined) return {};
    const hasPacemaker = findProcess('pacemakerd') !== undefined;
    return joinWithController(peers.bindings.transport, {
      nodeId: config.localNode.nodeId,
      // The others exclude a silent node only after `consensus` more.
      limitMs: config.totem.tokenMs,
      hasController: () => nodesIn(KNOWN_GROUPS.pacemakerController, daemon).length > 0,
      // Pacemaker does nothing before its controller has connected, but other programs would start work and fence the healthy nodes.
      mayActAlone: () => !hasPacemaker && daemon.node.host.engine(QUORUM)?.quorate === true,
      clock: nodeClock,
      log: daemon.log,
    });
  },
});

interface Wait {
  readonly nodeId: number;
  readonly limitMs: number;
  readonly hasController: () => boolean;
  readonly mayActAlone: () => boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

export function joinWithController(
  inner: Transport,
  { nodeId, limitMs, hasController, mayActAlone, clock, log }: Wait,
) {
  const transport = new IsolatedTransport(inner, nodeId);
  let deadline = 0;
  const timer = clock.timer(() => {
    if (hasController() || mayActAlone() || clock.now() >= deadline) transport.connect();
    else timer.start(POLL_MS);
  });
  return {
    bindings: { transport },
    start: () => {
      log.log(
        'notice',
        `sbd runs, so node ${withName(nodeId, log)} waits up to ${limitMs} ms for Pacemaker before it joins the others`,
      );
      deadline = clock.now() + limitMs;
      timer.start(POLL_MS);
    },
    stop: () => timer.stop(),
  } satisfies Part;
}
