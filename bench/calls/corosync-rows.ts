import { openCmap } from 'chorale/cmap';
import { openCpg } from 'chorale/cpg';
import { openEvs } from 'chorale/evs';
import { KIB, MIB, callersOf, timeCallers, type Call, type Row } from './row.js';

/** Each caller has a connection, because a connection of CPG can join only one group. */
function row<Client extends { close(): unknown }>(
  call: string,
  maxBytes: number,
  open: (options: { path: string }) => Promise<Client>,
  prepare: (client: Client, name: string, data: Uint8Array) => Promise<Call>,
): Row {
  return {
    via: 'TypeScript',
    call,
    maxBytes,
    async time(ring, load) {
      const clients: Client[] = [];
      const data = new Uint8Array(load.bytes);
      try {
        const callers = await callersOf(load, async (name) => {
          const client = await open({ path: ring.path(2) });
          clients.push(client);
          return prepare(client, name, data);
        });
        return await timeCallers(callers, load);
      } finally {
        await Promise.all(clients.map((client) => client.close()));
      }
    },
  };
}

function untilDelivered(client: { listen(listener: (event: { kind: string }) => void): unknown }, send: Call): Call {
  let delivered: () => void;
  client.listen(({ kind }) => kind === 'message' && delivered());
  return () => Promise.all([new Promise<void>((resolve) => (delivered = resolve)), send()]);
}

export const COROSYNC_ROWS: readonly Row[] = [
  // CPG has no limit, and sends longer messages than 1 MiB in fragments.
  row('CPG message', 4 * MIB, openCpg, async (cpg, name, data) => {
    await cpg.join(name);
    return untilDelivered(cpg, () => cpg.multicast(data));
  }),
  row('EVS message', MIB - 4 * KIB, openEvs, async (evs, name, data) => {
    await evs.join(name);
    return untilDelivered(evs, () => evs.mcastJoined(data));
  }),
  row('cmap read', 16 * KIB, openCmap, async (cmap, name, data) => {
    await cmap.set(name, 'binary', data);
    return () => cmap.get(name, 'binary');
  }),
  row(
    'cluster map write',
    16 * KIB,
    openCmap,
    async (cmap, name, data) => () => cmap.set(`cluster.${name}`, 'binary', data),
  ),
];
