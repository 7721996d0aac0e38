import type { Mutation } from '../../../support/mutations/mutation.js';
import { runForwarding } from './forwarding-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "every kind of engine serves the ring's state on a satellite, through a change of parent",
    scenario: (seed) =>
      runForwarding(seed, ["every kind of engine serves the ring's state on a satellite, through a change of parent"]),
    property: "every kind of engine serves the ring's state on a satellite, through a change of parent",
    seed: 1,
    file: 'core/features/satellites/engine/forwarded-services.ts',
    find: '?? isThirdPartyId(id)',
    replace: '?? false',
  },
  {
    breaks: 'a connection moves to the next parent, unless the engine has kept something for it',
    scenario: (seed) =>
      runForwarding(seed, ['a connection moves to the next parent, unless the engine has kept something for it']),
    property: 'a connection moves to the next parent, unless the engine has kept something for it',
    seed: 1,
    file: 'core/features/satellites/engine/tunnel.ts',
    find: 'calls.fail(client);',
    replace: '',
  },
  {
    breaks: 'an EVS client gets the events of a ring node, once each, through a change of parent',
    scenario: (seed) =>
      runForwarding(seed, ['an EVS client gets the events of a ring node, once each, through a change of parent']),
    property: 'an EVS client gets the events of a ring node, once each, through a change of parent',
    seed: 1,
    file: 'core/features/satellites/engine/groups.ts',
    find: 'this.evs?.delivered(message);',
    replace: '',
  },
  {
    breaks: 'an EVS client that would miss events is disconnected',
    scenario: (seed) => runForwarding(seed, ['an EVS client that would miss events is disconnected']),
    property: 'an EVS client that would miss events is disconnected',
    seed: 1,
    file: 'core/features/satellites/engine/satellite-evs.ts',
    find: 'client.end?.(reason)',
    replace: 'void client',
  },
  {
    breaks: 'a satellite offers the services that its parent forwards now, and no others',
    scenario: (seed) =>
      runForwarding(seed, ['a satellite offers the services that its parent forwards now, and no others']),
    property: 'a satellite offers the services that its parent forwards now, and no others',
    seed: 1,
    file: 'core/features/satellites/engine/ring-news.ts',
    find: 'this.sendServices();',
    replace: '',
  },
  {
    breaks: 'a program is told to try again while the services of the parent are unknown',
    scenario: (seed) =>
      runForwarding(seed, ['a program is told to try again while the services of the parent are unknown']),
    property: 'a program is told to try again while the services of the parent are unknown',
    seed: 1,
    file: 'core/features/satellites/engine/tunnel.ts',
    find: 'if (!this.isCurrent) throw',
    replace: 'if (false) throw',
  },
  {
    breaks: 'the client of a defined service reaches no other engine',
    scenario: (seed) => runForwarding(seed, ['the client of a defined service reaches no other engine']),
    property: 'the client of a defined service reaches no other engine',
    seed: 1,
    file: 'core/features/satellites/engine/tunnel-ends.ts',
    find: '? DEFINITION in engine',
    replace: '? isForwarded(engine)',
  },
  {
    breaks: 'an output that is too long fails only its client',
    scenario: (seed) => runForwarding(seed, ['an output that is too long fails only its client']),
    property: 'an output that is too long fails only its client',
    seed: 1,
    file: 'core/features/satellites/engine/tunnel-ends.ts',
    find: 'sent.length > MAX_CLIENT_MESSAGE_BYTES',
    replace: 'false',
  },
  {
    breaks: 'the last EVS messages of a program on a satellite are delivered',
    scenario: (seed) => runForwarding(seed, ['the last EVS messages of a program on a satellite are delivered']),
    property: 'the last EVS messages of a program on a satellite are delivered',
    seed: 1,
    file: 'core/features/satellites/engine/tunnel-ends.ts',
    find: 'port?.hasUnanswered === true',
    replace: 'false',
  },
  {
    breaks: "a satellite's planned stop waits for an engine with clientLeaving",
    scenario: (seed) => runForwarding(seed, ["a satellite's planned stop waits for an engine with clientLeaving"]),
    property: "a satellite's planned stop waits for an engine with clientLeaving",
    seed: 1,
    file: 'core/features/satellites/engine/forwarded-services.ts',
    find: "? ':handover'",
    replace: "? ''",
  },
];
