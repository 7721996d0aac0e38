import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerStates } from '../../base/peer-states.js';
import { diskDirectoryOf } from '../../base/service-disk.js';
import { PEER_STATES, provide, type CapabilityUser } from '../../host/contract/capabilities.js';
import { SERVICE_NAME } from '../../host/contract/plugin.js';
import { ANSWER_MS, queryState } from '../../totem/net/failure-detector/state-query.js';
import { readdir } from '../../platform/file-system.js';
import { failureDetectorOptionsOf } from '../node-options.js';
import { portsPart } from './machine.js';
import { failureDetectorPart } from './network.js';
import { definePart, type Part, type PartContext } from './part.js';

const LOADING_POLL_MS = 20;
const ANSWER = "another node's answer";

/** The capability `peerStates`, by which empty nodes find a state outside their ring. */
export const peerStatesPart = definePart('peer states', {
  uses: { detector: failureDetectorPart, ports: portsPart },
  create: (daemon, { detector, ports: { ports } }): Part => {
    const services = new Map<string, () => boolean | undefined>();
    detector.answers.state = async (service) => {
      const hasState = services.get(service);
      if (hasState === undefined) return (await isStored(daemon, service)) ? 'state' : 'empty';
      for (let waited = 0; hasState() === undefined && waited < ANSWER_MS; waited += LOADING_POLL_MS)
        await sleep(LOADING_POLL_MS, undefined, { ref: false });
      return hasState() === false ? 'empty' : 'state';
    };
    let isStopped = false;
    const peerStates = (user: CapabilityUser): PeerStates => ({
      ask: (nodeId, done) => {
        const port = ports.once(user, ANSWER, done);
        void queryState(failureDetectorOptionsOf(daemon.config), nodeId, user.service).then((state) => {
          if (!isStopped) port.emit(state);
        });
      },
      answerWith: (hasState) => {
        services.set(user.service, hasState);
        user.onEnd(() => services.delete(user.service));
      },
    });
    return { capabilities: provide(PEER_STATES, peerStates), stop: () => void (isStopped = true) };
  },
  replay: {
    uses: { ports: portsPart },
    create: (_daemon, { ports: { ports } }) => ({
      capabilities: provide(PEER_STATES, (user) => ({
        ask: (_nodeId, done) => void ports.once(user, ANSWER, done),
        answerWith: () => undefined,
      })),
    }),
  },
});

/** For a service that is not loaded. A directory that cannot be read may have a state. */
async function isStored({ config }: PartContext, service: string): Promise<boolean> {
  if (!SERVICE_NAME.test(service)) return false;
  return readdir(join(config.system.stateDir, diskDirectoryOf(service, config.localNode.nodeId))).then(
    (files) => files.length > 0,
    ({ code }: NodeJS.ErrnoException) => code !== 'ENOENT' && code !== 'ENOTDIR',
  );
}
