import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerState, PeerStates } from '../../base/peer-states.js';
import type { CapabilityUser } from '../../host/capabilities.js';
import { ANSWER_MS, queryState } from '../../net/failure-detector/state-query.js';
import { failureDetectorOptionsOf } from '../node-options.js';
import { portsPart } from './machine.js';
import { failureDetectorPart } from './network.js';
import { definePart } from './part.js';
import type { Composition, Part } from './part.js';

const LOADING_POLL_MS = 20;

/** The capability `peerStates`, by which empty nodes find a state outside their ring. */
export const peerStatesPart = definePart(
  'peer states',
  (daemon): Part => {
    // An entry outlives its engine, as the state does.
    const services = new Map<string, () => boolean | undefined>();
    daemon.get(failureDetectorPart).answers.state = async (service) => {
      const hasState = services.get(service) ?? (() => false);
      for (let waited = 0; hasState() === undefined && waited < ANSWER_MS; waited += LOADING_POLL_MS)
        await sleep(LOADING_POLL_MS, undefined, { ref: false });
      return hasState() === false ? 'empty' : 'state';
    };
    let isStopped = false;
    const peerStates = (user: CapabilityUser): PeerStates => ({
      ask: (nodeId, done) => {
        const port = answerPort(daemon, user, done);
        void queryState(failureDetectorOptionsOf(daemon.config), nodeId, user.service).then((state) => {
          if (!isStopped) port.emit(state);
        });
      },
      answerWith: (hasState) => void services.set(user.service, hasState),
    });
    return { capabilities: { peerStates }, stop: () => void (isStopped = true) };
  },
  (daemon) => ({
    capabilities: {
      peerStates: (user): PeerStates => ({
        ask: (_nodeId, done) => void answerPort(daemon, user, done),
        answerWith: () => undefined,
      }),
    },
  }),
);

function answerPort(daemon: Composition, user: CapabilityUser, done: (state: PeerState | 'failed') => void) {
  return daemon.get(portsPart).ports.once(user, "another node's answer", done);
}
