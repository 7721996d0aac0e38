import { MessageView } from '../../../../core/base/message-view.js';
import type { RingGroup } from '../../../../core/base/ring.js';
import { FEATURE_LEVEL } from '../../../../core/base/features.js';
import type { ServiceHost } from '../../../../core/host/service-host.js';
import type { ChoraleNode } from '../../../../core/daemon/node/node.js';
import { BARRIER_BYTES, decodeServiceIds } from '../../../../core/host/sync/messages.js';

export interface Announced {
  /** In the tuning announcement. Corosync sends none. */
  readonly version?: string;
  /** What follows the names in the service list. Without it, the list has no names either. */
  readonly trailer?: string;
  /** The list has only Corosync's service ids. */
  readonly isBare?: boolean;
}

/** What each release says about itself on a ring. */
export const ANNOUNCED = {
  '0.1 without plugins': { version: '0.0.0', isBare: true },
  '0.1 to 0.3': { version: '0.0.0' },
  '0.4.0': { version: '0.4.0' },
  '0.5.0': { version: '0.5.0', trailer: '' },
  '0.6.0': { version: '0.6.0', trailer: 'features 22' },
  '0.6.0 without tuning': { trailer: 'features 22' },
  '0.7.0': { version: '0.7.0', trailer: 'features 23' },
  Corosync: { isBare: true },
} satisfies Record<string, Announced>;

/** Makes a node that has just started announce another release. Like those, it then admits every member. */
export function imitate(node: ChoraleNode, { version, trailer, isBare }: Announced): void {
  const { sync, router } = Reflect.get(node, 'services') as ServiceHost;
  router.sync.accepts = () => true;
  Object.assign(Reflect.get(sync, 'options') as object, { admission: undefined });
  if (trailer === undefined) Object.assign(Reflect.get(sync, 'options') as object, { names: undefined });
  if (isBare === true) for (let id = 30; id < 64; id++) sync.remove(id);

  const tuning = node.host.service('tuning')!.engine;
  if (version === undefined) Object.assign(tuning, { announce: () => undefined });
  else Object.assign(Reflect.get(tuning, 'dependencies') as object, { version });

  const group = Reflect.get(sync, 'group') as RingGroup;
  const multicast: RingGroup['multicast'] = ([message], guarantee) => {
    const isList = message!.length > BARRIER_BYTES && decodeServiceIds(MessageView.over(message!)) !== undefined;
    const own = `features ${FEATURE_LEVEL}`;
    const text = Buffer.from(message!).toString('latin1');
    const sent = isList ? Buffer.from(text.replace(own, (trailer ?? '').padEnd(own.length)), 'latin1') : message!;
    return group.multicast([sent], guarantee);
  };
  Object.assign(sync, { group: { multicast } });
}
