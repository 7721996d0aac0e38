import { hashPairOf } from 'chorale/sdk/internal';
import { ownLines } from './sections.js';

const AMF_CONF = /^[^\S\r\n]*safAmfCluster\s*=/m;
const JSON_START = /^\s*(\/[/*]|\{)/;
const ALL_NODES_SETTING = /\bnodes"?\s*:[\s["]*\*/;

export function formatOf(text: string): 'amf.conf' | 'json' | 'sections' {
  return AMF_CONF.test(text) ? 'amf.conf' : JSON_START.test(text) ? 'json' : 'sections';
}

/** False if the text is certain not to have `"nodes": "*"`. */
export function mayUseAllNodes(text: string): boolean {
  return ALL_NODES_SETTING.test(text);
}

/** Blanks the lines of a corosync.conf outside its `amf` section: they change with each push, and may hold keys. */
export function withoutOtherSections(text: string): string {
  return formatOf(text) === 'sections' ? ownLines(text).join('\n').trimEnd() : text;
}

/** Two independent 32-bit hashes. They tell an edited file from the same one, and need not withstand an attacker. */
export function digestOf(whole: string): string {
  return hashPairOf(whole.trim())
    .map((hash) => hash.toString(16).padStart(8, '0'))
    .join('');
}
