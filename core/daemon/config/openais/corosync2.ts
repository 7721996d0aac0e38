import type { Section } from '../directive-tree.js';
import { sectionsAt } from '../syntax/tree.js';
import { translateLogging } from './logging.js';
import { ringsOf, useKnetLinks } from './rings.js';
import { TOKEN_MS, translateEncryption } from './totem.js';
import { lineIn, placeOf, remove, set, setDefault, type Translation } from './translation.js';

/** Translates a file of Corosync 2 with a nodelist, for a conversion. */
export function translateCorosync2(file: Translation): void {
  const totem = file.section('totem');
  const nodes = sectionsAt(file.root, 'nodelist.node');
  const rings = ringsOf(file);
  const second = nodes.map((node) => lineIn(node, 'ring1_addr')).find((line) => line !== undefined);
  if (second !== undefined) {
    useKnetLinks(file, rings, placeOf('nodelist.node', second), '"transport: knet"');
    numberNodes(file, nodes);
  } else setDefault(totem, 'transport', 'udp');
  translateEncryption(file);
  for (const ring of rings) {
    remove(ring, 'ringnumber', 'bindnetaddr', 'member');
    if (lineIn(totem, 'transport')!.value !== 'udp') remove(ring, 'mcastaddr', 'broadcast', 'ttl');
  }
  setDefault(totem, 'token', TOKEN_MS);
  setDefault(totem, 'ip_version', 'ipv4');
  const ipcType = lineIn(file.section('qb'), 'ipc_type');
  if (ipcType !== undefined) setDefault(file.section('system'), 'qb_ipc_type', ipcType.value);
  remove(file.section('qb'), 'ipc_type');
  translateLogging(file);
}

/** knet has ids of 16 bits, so they cannot come from the addresses. */
function numberNodes(file: Translation, nodes: readonly Section[]): void {
  const unfit = nodes.find((node) => {
    const id = Number(lineIn(node, 'nodeid')?.value ?? 0);
    return id === 0 || id > 65_535;
  });
  if (unfit === undefined) return;
  file.replace(
    { origin: unfit.origin, key: 'nodelist.node' },
    'knet needs node ids up to 65535',
    'a nodelist that numbers the nodes from 1',
  );
  nodes.forEach((node, position) => set(node, 'nodeid', position + 1));
}
