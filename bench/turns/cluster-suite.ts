import { CmanClient } from '../../plugins/cman/client.js';
import { Operations as Fence } from '../../plugins/fence/protocol.js';
import { Operations as Manager, NodeOperations } from '../../plugins/rgmanager/protocol.js';
import type { RequestResult } from '../../plugins/rgmanager/types.js';
import type { Caller } from './caller.js';
import { fenceDevice } from './fence.js';
import {
  AT_ONCE,
  DUMP,
  MEMBERSHIP,
  STATUS,
  atOnce,
  fill,
  ignored,
  range,
  row,
  times,
  until,
  type Scenario,
} from './row.js';

const SERVICES = 1400;
const names = range(SERVICES).map((i) => `s${i}`);

/** cman, the fence service with an agent that switches nothing, and the resource manager with empty services. */
export const clusterSuite: Scenario = {
  name: 'cluster suite',
  service: 'rgmanager',
  clusterConf: (directory) => `${fenceDevice(directory, 0)}<fence_daemon post_join_delay="0"/>
    <rm>${names.map((name) => `<service name="${name}"/>`).join('')}</rm>`,
  rows() {
    let one: Caller;
    return [
      fill(
        'introduce, report, settled, fence.membership, fence.confirm, fence.begin, fence.result; 1400 services start',
        async (rig) => {
          [one] = (await rig.callers(1)) as [Caller];
          await one.call(Manager.request, { action: 'enable', service: 'service:s0' });
        },
      ),
      row('request, saved, follow; 300 services are disabled', async () => {
        await one.call(Manager.follow);
        await atOnce((i) => one.call(Manager.request, { action: 'disable', service: `service:s${i}` }));
      }),
      row('status, history, explain; 30, 300 and 300', async () => {
        await times(30, () => one.call(Manager.status));
        await atOnce((i) =>
          Promise.all([one.call(Manager.history), one.call(Manager.explain, { text: `service:s${i}` })]),
        );
      }),
      row('preview; all services change', () => {
        const services = names.map((name) => ['service', { name, recovery: 'relocate' }, []]);
        const document = ['cluster', {}, [['rm', {}, services]]];
        return one.call(Manager.preview, { text: JSON.stringify(document) });
      }),
      row(
        'fence.status, fence.history, fence.follow, fence.fence, fence.acknowledge, fence.check, fence.ports, fence.unfence, fence.readmit; 300 or 30',
        async (rig) => {
          const [fence] = (await rig.callers(1, 'fence')) as [Caller];
          await atOnce(() =>
            Promise.all([fence.call(Fence.status), fence.call(Fence.history), fence.call(Fence.follow)]),
          );
          await atOnce(() =>
            Promise.all([fence.call(Fence.fence, { node: 2 }), ignored(fence.call(Fence.acknowledge, { node: 2 }))]),
          );
          await times(30, () =>
            Promise.allSettled([
              fence.call(Fence.check, { name: 'n2' }),
              fence.call(Fence.ports, { name: 'pdu' }),
              fence.call(Fence.unfence, { name: 'n1' }),
            ]),
          );
        },
      ),
      row('cman.0; 300 listeners ask and set votes', async (rig) => {
        const all = await rig.open(CmanClient.open);
        await atOnce((i) => all[i]!.listen(() => undefined));
        await Promise.all(all.flatMap((cman) => [cman.nodes(), cman.cluster(), cman.extra(), cman.expectVotes(3)]));
      }),
      STATUS,
      DUMP,
      row('carrier; 300, refused because a client sends them', () =>
        atOnce(() => ignored(one.call(NodeOperations.carrier))),
      ),
      row('release, pastEvents; a node joins, takes a service, and is lost', async (rig) => {
        await rig.start(2);
        await until(async () => {
          const { json } = await one.call(Manager.request, {
            action: 'relocate',
            service: `service:s${AT_ONCE}`,
            node: 2,
          });
          return (JSON.parse(json) as RequestResult).owner === 2;
        });
        await rig.keepLongestTurn();
        await rig.stop(2);
      }),
      MEMBERSHIP,
    ];
  },
};
