import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('forwarding', 'core/features/satellites/engine', 'forwarding');
const breaking = (promise: string) => (id: string, file: string, find: string, replace: string) =>
  mutation(id, promise, file, find, replace, [promise]);

const ofKinds = breaking("every kind of engine serves the ring's state on a satellite, through a change of parent");
const ofMove = breaking('a connection moves to the next parent, unless the engine has kept something for it');
const ofEvs = breaking('an EVS client gets the events of a ring node, once each, through a change of parent');
const ofGap = breaking('an EVS client that would miss events is disconnected');
const ofOffer = breaking('a satellite offers the services that its parent forwards now, and no others');
const ofUnknown = breaking('a program is told to try again while the services of the parent are unknown');
const ofDefined = breaking('the client of a defined service reaches no other engine');
const ofLength = breaking('an output that is too long fails only its client');
const ofExit = breaking('the last EVS messages of a program on a satellite are delivered');
const ofStop = breaking("a satellite's planned stop waits for an engine with clientLeaving");

/** Bugs in the forwarding of a parent's services (docs/reference/network/satellites.md). */
export const forwardingMutations = [
  ofKinds('only-bundled', 'forwarded-services.ts', '?? isThirdPartyId(id)', '?? false'),
  ofKinds('keeps-dead-connections', 'tunnel.ts', "client.end?.(new CsError('ERR_LIBRARY', why));", ';'),
  ofMove('moves-an-owner', 'tunnel.ts', 'PINNED) this.movable.delete(client)', 'PINNED) return'),
  ofMove('leaves-calls-open', 'tunnel.ts', 'calls.fail(client);', ''),
  ofEvs('skips-a-configuration', 'evs-relay.ts', 'this.transitional = configuration', 'return'),
  ofEvs('keeps-evs-from-the-ring', 'groups.ts', 'this.evs?.delivered(message);', ''),
  ofGap('hides-a-gap', 'satellite-evs.ts', 'client.end?.(reason)', 'void client'),
  ofOffer('ignores-the-engine', 'forwarded-services.ts', 'servesSatellites ??', 'servesSatellites ||'),
  ofOffer('announces-once', 'ring-news.ts', 'this.sendServices();', ''),
  ofUnknown('trusts-the-last-parent', 'tunnel.ts', 'if (!this.isCurrent) throw', 'if (false) throw'),
  ofDefined('opens-any-by-name', 'tunnel-ends.ts', '? DEFINITION in engine', '? isForwarded(engine)'),
  ofLength('sends-any-length', 'tunnel-ends.ts', 'sent.length > MAX_CLIENT_MESSAGE_BYTES', 'false'),
  ofExit('drops-last-requests', 'tunnel-ends.ts', 'port?.hasUnanswered === true', 'false'),
  ofStop('skips-the-handover', 'forwarded-services.ts', "? ':handover'", "? ''"),
];
