import { setTimeout as pause } from 'node:timers/promises';
import { CsError, CsErrorCode } from '../../../base/errors.js';
import { printable } from '../../../base/printable.js';
import { answerWithin, failed } from '../../../client/command/context.js';
import type { MoveSatellites, SatelliteInfo, SatellitesClient } from '../client/client.js';

/** A move is over when no satellite has changed its parent for this long. A handshake may take 2 s. */
const QUIET_MS = 3000;
const POLL_MS = 100;
const STAYS =
  'A satellite stays while one of its programs uses connect() or another service that runs on the parent, or if the new parent ' +
  'refuses it or cannot be reached. Its own log says which';

type Client = Pick<SatellitesClient, 'list' | 'move'>;

/** Moves satellites, waits for them, and returns the report. Rejects with a CommandError if a named one does not move. */
export async function move(
  client: Client,
  names: readonly string[],
  nodes: Pick<MoveSatellites, 'from' | 'to'>,
  timeoutMs: number,
  quietMs = QUIET_MS,
): Promise<string> {
  const answered = <T>(reply: Promise<T>): Promise<T> =>
    answerWithin(timeoutMs, reply, 'the daemon has not answered in time: see "chorale status"');
  const before = await answered(client.list());
  const named = [...new Set(names.map((name) => movable(before, name, nodes.from)))];
  const order = { ...nodes, satellites: named.map(({ nodeId }) => nodeId) };
  const asked = await answered(client.move(order)).catch((error: unknown) => {
    const given = [nodes.from, nodes.to].filter((node) => node !== undefined);
    if (!(error instanceof CsError) || error.code !== CsErrorCode.ERR_NOT_EXIST || given.length === 0) throw error;
    const remedy = 'see "chorale status", and the "satellites" section of that node';
    throw failed(`node ${given.join(' or ')} is not a member that accepts satellites: ${remedy}`, error.spec);
  });
  if (asked === 0 && named.length > 0 && nodes.to === undefined) throw failed('no other ring node accepts satellites');
  if (asked === 0) return 'no satellite needs to move';

  const parents = new Map((named.length > 0 ? named : before).map(({ nodeId, parent }) => [nodeId, parent]));
  const hasMoved = ({ nodeId, parent }: SatelliteInfo): boolean => (parents.get(nodeId) ?? parent) !== parent;
  let moved: SatelliteInfo[] = [];
  for (let quiet = 0; moved.length < asked && quiet < quietMs;) {
    await pause(POLL_MS);
    const now = (await answered(client.list())).filter(hasMoved);
    quiet = now.length > moved.length ? 0 : quiet + POLL_MS;
    moved = now;
  }
  if (moved.length >= asked) return `moved ${asked}: see chorale satellites`;
  const stayed = named.filter(
    ({ nodeId, parent }) => parent !== nodes.to && !moved.some((one) => one.nodeId === nodeId),
  );
  if (stayed.length > 0) throw failed(`not moved: ${stayed.map(describe).join(', ')}. ${STAYS}`);
  return `moved ${moved.length} of ${asked}. ${STAYS}`;
}

function movable(all: readonly SatelliteInfo[], text: string, from: number | undefined): SatelliteInfo {
  const byId = all.filter(({ nodeId }) => /^\d+$/.test(text) && nodeId === Number(text));
  const found = byId.length > 0 ? byId : all.filter(({ name }) => name === text);
  const [one] = found;
  if (one === undefined)
    throw failed(`there is no satellite ${printable(text)}: see "chorale satellites"`, 'CS_ERR_NOT_EXIST');
  if (found.length > 1)
    throw failed(`several satellites have that name: ${found.map(describe).join(', ')}; give a node id`);
  if (one.state !== 'attached')
    throw failed(`satellite ${describe(one)} has no parent now, so nobody can tell it to move`);
  if (from !== undefined && one.parent !== from)
    throw failed(`satellite ${describe(one)} is attached to node ${one.parent}, and not to node ${from}`);
  return one;
}

function describe({ nodeId, name }: SatelliteInfo): string {
  return `${nodeId} (${printable(name)})`;
}
