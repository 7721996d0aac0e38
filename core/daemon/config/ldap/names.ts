import { ATTRIBUTE_NUMBERS } from './assigned-numbers.js';

/** The object class that allows the three attribute types below. All others derive from it. */
export const ENTRY_CLASS = 'choraleEntry';
/** An element's position in its parent. A directory keeps no order, but that of fence methods and of resources matters. */
export const POSITION = 'choralePosition';
/** The name of an element whose distinguished name cannot tell it. */
export const ELEMENT = 'choraleElement';
/** `NAME=VALUE`, for an attribute that has no type, or whose type cannot hold the value. */
export const ATTRIBUTE = 'choraleAttribute';

/** `config_version` is `rhcsConfig-version`. */
export function ldapNameOf(name: string): string {
  return name === 'name' ? name : `rhcs${name[0]!.toUpperCase()}${name.slice(1)}`.replaceAll('_', '-');
}

/** The reverse of `ldapNameOf`. Some parameters of agents, such as `SID`, begin with a capital. */
export function settingOf(type: string): string {
  const name = type.replaceAll('-', '_');
  if (!/^rhcs./i.test(name)) return name;
  const rest = name.slice('rhcs'.length);
  return ATTRIBUTE_NUMBERS.has(rest) ? rest : rest[0]!.toLowerCase() + rest.slice(1);
}
