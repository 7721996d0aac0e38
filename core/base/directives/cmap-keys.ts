import type { CmapType, Directive } from './directive.js';
import { findDirective } from './index.js';

/** Keys that exist only at run time. */
const RUNTIME_TYPES: Readonly<Record<string, CmapType>> = {
  'quorum.cancel_wait_for_all': 'u8',
  'cfg.shutdown_timeout': 'u32',
};

/** The directive for a cmap key, whose path may contain the number or name of a section. */
export function directiveOfKey(path: string): Directive | undefined {
  const plain = path
    .replace(/^(nodelist\.node|totem\.interface|service|access|rings\.ring)\.\d+\./, '$1.')
    .replace(/^(logging\.logger_subsys)\.[^.]+\./, '$1.');
  return findDirective(plain);
}

/** The type that the readers of a key require, or undefined if any type is accepted. Resource keys may be numbers or text. */
export function typeOfKey(path: string): CmapType | undefined {
  return path.startsWith('resources.') ? undefined : (RUNTIME_TYPES[path] ?? directiveOfKey(path)?.type);
}
