import { dirname, join } from 'node:path';
import { bundledNameOf } from '../../../base/service-table.js';
import { impliedAisServices, serviceSection } from '../ais-services.js';
import { assignment, section, type Section } from '../directive-tree.js';
import { eventQueueKeys } from '../event-queue.js';
import { sectionsAt } from '../syntax/tree.js';
import { lineIn, placeOf, remove, set, setDefault, type Translation } from './translation.js';

const BUILT_IN = /^(?:corosync|openais)_(?:evs|cfg|cpg|confdb|pload|quorum|votequorum)$/;
const AMF = 'chorale/amf';
const AMF_VARIABLES = ['COROSYNC_AMF_CONFIG_FILE', 'OPENAIS_AMF_CONFIG_FILE'];

const nameOf = (service: Section): string => lineIn(service, 'name')?.value ?? '';

export function findService({ root }: Translation, plugin: string): Section | undefined {
  return sectionsAt(root, 'service').find((service) => bundledNameOf(nameOf(service)) === plugin);
}

export function dropService({ root: { items } }: Translation, service: Section): void {
  items.splice(items.indexOf(service), 1);
}

/** amf.conf refers to nodes by their host names. */
export const needsHostNames = (file: Translation): boolean => findService(file, AMF) !== undefined;

/** Lists the services that aisexec loads. The file does not tell whether aisexec or corosync has read it, and unused ones do no harm. */
export function translateServices(file: Translation): void {
  for (const service of sectionsAt(file.root, 'service')) {
    if (nameOf(service) === 'openais_amf_v2') set(service, 'name', 'openais_amf');
    // A converted file has the sections of service.d, which may still exist.
    const first = findService(file, bundledNameOf(nameOf(service)))!;
    if (BUILT_IN.test(nameOf(service)) || (first !== service && addsNothing(service, first)))
      dropService(file, service);
  }
  translateAmf(file);
  translateAccount(file);
  translateEventQueue(file);
  if (lineIn(file.section('aisexec'), 'defaultservices')?.value !== 'no')
    file.root.items.push(...impliedAisServices(sectionsAt(file.root, 'service').map(nameOf), file.root.origin));
}

function addsNothing({ items }: Section, first: Section): boolean {
  return items.every(
    (item) =>
      item.kind === 'assignment' &&
      (['name', 'ver'].includes(item.key) || lineIn(first, item.key)?.value === item.value),
  );
}

function translateEventQueue(file: Translation): void {
  const [event, evt] = [file.section('event'), file.section('evt')];
  const size = lineIn(event, 'delivery_queue_size');
  remove(event, 'delivery_queue_size');
  if (size === undefined || lineIn(evt, 'max_waiting_events') !== undefined) return;
  evt.items.push(...eventQueueKeys(size).filter(({ key }) => lineIn(evt, key) === undefined));
}

function translateAmf(file: Translation): void {
  const amf = file.section('amf');
  const mode = lineIn(amf, 'mode');
  if (mode === undefined) return;
  remove(amf, 'mode');
  let service = findService(file, AMF);
  if (mode.value !== 'enabled') {
    if (mode.value !== 'disabled')
      file.report.warn(placeOf('amf', mode), 'is taken as "disabled"; write "enabled" or "disabled"');
    if (service !== undefined && nameOf(service) !== AMF) dropService(file, service);
    return;
  }
  if (service === undefined) file.root.items.push((service = serviceSection('openais_amf', mode.origin)));
  if (!AMF_VARIABLES.some((name) => file.host.variables?.[name]))
    setDefault(service, 'config', join(dirname(file.root.origin.file), 'amf.conf'));
}

/** openais 0.80 runs as this user, and admits the clients of this group. Corosync 1.4 ignores both, so they grant nothing unasked. */
function translateAccount(file: Translation): void {
  const aisexec = file.section('aisexec');
  for (const [key, id] of Object.entries({ user: 'uid', group: 'gid' })) {
    const line = lineIn(aisexec, key);
    remove(aisexec, key);
    if (line === undefined || ['root', '0'].includes(line.value)) continue;
    const grant = `"uidgid { ${id}: ${line.value} }"`;
    const remedy = file.isConversion ? `the converted file has ${grant}` : `add ${grant}`;
    file.report.warn(
      placeOf('aisexec', line),
      `is ignored; ${remedy}, so that the programs of this ${key} can connect`,
    );
    if (file.isConversion)
      file.root.items.push(section('uidgid', line.origin, [assignment(id, line.value, line.origin)]));
  }
}
