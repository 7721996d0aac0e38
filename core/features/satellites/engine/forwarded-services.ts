import { isThirdPartyId } from '../../../base/service-table.js';
import { SERVICE_NAME } from '../../../host/contract/plugin.js';
import { PINS_CLIENTS, type ServiceEngine } from '../../../host/contract/service-engine.js';
import { DEFINITION, SESSIONS } from '../../../client/protocol/sessions.js';

/** A service of the parent that programs on its satellites may use. */
export interface ForwardedService {
  readonly name: string;
  /** Its engine is a SessionEngine, which the stream socket serves too. */
  readonly hasSessions: boolean;
  /** Its engine has `clientLeaving`. */
  readonly handsOver: boolean;
  /** A connection may move to the next parent until it is pinned. */
  readonly isMovable?: boolean;
  /** The satellite serves it from the ordered messages that all ring nodes relay. */
  readonly isRelayed?: boolean;
}

/** The parent's announcement is a cmap key. */
export const SERVICES_KEY = 'runtime.satellite.services';

/** A satellite offers these before it has had a parent. It opens them with `TunnelOp.OPEN`, as that of 0.7.0 does. */
export const IMPLIED_SERVICES = parseServices('clm ckpt evt msg:handover lck tmr coordination:sessions');

export function isImplied(service: string): boolean {
  return IMPLIED_SERVICES.some(({ name }) => name === service);
}

/** Chorale's own services have to opt in, because many of them act on the machine of their client. */
export function isForwarded({ id, requests = [], servesSatellites }: ServiceEngine): boolean {
  return requests.length > 0 && (servesSatellites ?? isThirdPartyId(id));
}

/** The value of `SERVICES_KEY`. It leaves the defined services out, because they share one socket on a satellite. */
export function announcementOf(engines: readonly ServiceEngine[], relayed?: ServiceEngine): string {
  const flagsOf = (engine: ServiceEngine): string =>
    (SESSIONS in engine ? ':sessions' : Reflect.get(engine, PINS_CLIENTS) === true ? ':movable' : '') +
    (engine.clientLeaving ? ':handover' : '') +
    (engine === relayed ? ':relayed' : '');
  return engines
    .filter((engine) => isForwarded(engine) && !(DEFINITION in engine))
    .map((engine) => engine.name + flagsOf(engine))
    .sort()
    .join(' ');
}

/** Unknown flags come from a newer parent, and are ignored. */
export function parseServices(announcement: string): ForwardedService[] {
  return announcement
    .split(' ')
    .map((word) => word.split(':'))
    .map(([name = '', ...flags]) => ({
      name,
      hasSessions: flags.includes('sessions'),
      handsOver: flags.includes('handover'),
      isMovable: flags.includes('movable'),
      isRelayed: flags.includes('relayed'),
    }))
    .filter(({ name }) => SERVICE_NAME.test(name));
}
