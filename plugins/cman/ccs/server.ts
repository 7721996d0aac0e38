import { listenForRequests, type ClusterElement, type Logger, type Sockets } from 'chorale/sdk/engine';
import { answerTo } from './requests.js';
import { packed, wordsIn } from './words.js';

/**
 * Serves the configuration to the cluster suite's programs, through the C library in native/ccs. Each connection carries one request
 * and no state outlives it, so a restart of the daemon is invisible to them.
 */
export function serveCcs(sockets: Sockets, path: string, read: () => ClusterElement | undefined, log: Logger): void {
  const answer = (request: Uint8Array): readonly string[] | undefined => {
    try {
      const words = wordsIn(request);
      return words && answerTo(words, read());
    } catch (error) {
      log.log('notice', `A request for the cluster's configuration is refused: ${(error as Error).message}`);
      return ['EINVAL'];
    }
  };
  // For root and the daemon's user only: the configuration has the passwords of fence devices.
  listenForRequests(sockets, {
    path,
    failed: (why) => log.log('error', `Cannot serve the configuration to the cluster suite's programs: ${why}`),
    parse: answer,
    serve: (words, peer) => peer.end(packed(words)),
  });
}
