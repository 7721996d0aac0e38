import { withAddress, type LinkAddress } from '../config/host-names.js';
import { thisHost } from '../config/host.js';
import { nodeClock } from '../../platform/node-clock.js';
import { NameWatch } from '../name-watch.js';
import { failureDetectorPart, networkPart, peersPart } from './network.js';
import { definePart, optional, type Part } from './part.js';
import { recorderPart } from './recorder.js';
import { reloadPart } from './reload.js';

/** Follows the addresses of the nodes that the nodelist gives by host name. */
export const hostNamesPart = definePart('host names', {
  uses: {
    network: networkPart,
    peers: peersPart,
    detector: optional(failureDetectorPart),
    recorder: recorderPart,
    reloader: reloadPart,
  },
  create: (daemon, { network, peers, detector, recorder, reloader }): Part => {
    const change = async (addresses: readonly LinkAddress[]): Promise<boolean> => {
      const before = daemon.config;
      const mayChange = (): boolean =>
        daemon.config === before && !reloader.isRunning && !['left', 'crashed'].includes(daemon.node.state);
      if (!mayChange()) return false;
      const next = addresses.reduce(withAddress, before);
      const isOwn = next.localNode !== before.localNode;
      if (isOwn && network.links === undefined) throw new Error('only knet moves a running node; restart this one');
      const sockets = isOwn ? await network.prepareReload(next) : undefined;
      if (!mayChange()) {
        network.abortReload(sockets, false);
        return false;
      }
      recorder.command('addresses', addresses, () => (daemon.config = next));
      network.commitReload(next, sockets);
      peers.commitReload();
      detector?.commitReload();
      return true;
    };
    const watch = new NameWatch({
      clock: nodeClock,
      host: thisHost(),
      log: daemon.log,
      config: () => daemon.config,
      isReachable: (nodeId, link) =>
        daemon.node.members.includes(nodeId) && network.links?.statistics(nodeId, link)?.isUp !== false,
      change,
    });
    return { start: () => watch.configure(), configChanged: () => watch.configure(), stop: () => watch.stop() };
  },
});
