import { bundledNameOf } from '../../base/service-table.js';
import { assignment, section, type Section } from './directive-tree.js';
import type { Origin } from './errors.js';

const DEFAULT_SERVICES = ['clm', 'evt', 'ckpt', 'msg', 'lck', 'tmr'].map((name) => `openais_${name}`);

export function serviceSection(name: string, origin: Origin): Section {
  return section('service', origin, [assignment('name', name, origin), assignment('ver', 0, origin)]);
}

/** Sections for the six SA Forum services that openais loads by default, except those that a file lists under any name. */
export function impliedAisServices(listed: readonly string[], origin: Origin): Section[] {
  const plugins = listed.map(bundledNameOf);
  const missing = DEFAULT_SERVICES.filter((name) => !plugins.includes(bundledNameOf(name)));
  return missing.map((name) => ({ ...serviceSection(name, origin), isImplied: true }));
}
