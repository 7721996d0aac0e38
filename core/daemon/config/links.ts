import { readFields } from './directive-fields.js';
import { DIRECTIVES } from '../../base/directives/index.js';
import { INTERFACE_DIRECTIVES } from '../../base/directives/interface.js';
import type { Report } from './errors.js';
import type { LinkConfig, TotemConfig, TransportName } from './model.js';
import type { NodeList } from './nodes.js';
import type { ConfigStore } from './store.js';

/** The port of link 0; each further link has the next one. */
const FIRST_PORT = 5405;

/** The links of a node on knet, by number. */
export function linksOf(store: ConfigStore, { localNode, links }: NodeList, report: Report): LinkConfig[] {
  return links.map((link) => {
    const section = `totem.interface.${link}`;
    const address = localNode.addresses![link]!;
    const set = readFields(INTERFACE_DIRECTIVES, store, section);
    const { pingIntervalMs, pingTimeoutMs } = set;
    if (pingTimeoutMs > 0 && pingIntervalMs >= pingTimeoutMs) {
      const text = `has to be shorter than knet_ping_timeout (${pingTimeoutMs}), or the link is never up`;
      report.problem('totem', store.placeOf(`${section}.knet_ping_interval`), text);
    }
    return {
      ...set,
      link,
      bindAddress: address,
      bindNetAddr: address,
      mcastPort: store.number(`${section}.mcastport`) || FIRST_PORT + link,
      broadcast: false,
    };
  });
}

/** The effective heartbeat settings; defaults derive from the token timeout. */
export function heartbeatOf(
  { pingIntervalMs, pingTimeoutMs, pongCount }: Pick<LinkConfig, 'pingIntervalMs' | 'pingTimeoutMs' | 'pongCount'>,
  { tokenMs }: Pick<TotemConfig, 'tokenMs'>,
): { readonly pingIntervalMs: number; readonly pingTimeoutMs: number } {
  return {
    pingIntervalMs: pingIntervalMs || Math.trunc(tokenMs / (pongCount * 2)),
    pingTimeoutMs: pingTimeoutMs || Math.trunc(tokenMs / pongCount),
  };
}

/** Other transports ignore knet's directives, as in Corosync. */
export function warnOfLinkKeys(store: ConfigStore, transport: TransportName, report: Report): void {
  if (transport === 'knet') return;
  for (const { path, only, type } of DIRECTIVES) {
    if (only !== 'knet' || path.includes('crypto')) continue;
    // The backbone always uses knet.
    if (path === 'totem.relay' && store.has('rings.name')) continue;
    const key = path.slice(path.lastIndexOf('.') + 1);
    const place = path.startsWith('totem.interface.') ? `totem.interface.0.${key}` : path;
    const stored = store.find(place);
    if (stored === undefined || (type === 'u8' && stored.entry.value === 1)) continue;
    report.warn(store.placeOf(place), 'is ignored: only "transport: knet" uses it');
  }
}
