import type Sodium from 'sodium-native';
import { requireInPackage } from './package-folder.js';

let loaded: { readonly library?: typeof Sodium } | undefined;

/** libsodium, which is loaded with the first key. Undefined where sodium-native has no addon that loads, as with musl. */
export function sodium(): typeof Sodium | undefined {
  try {
    loaded ??= { library: requireInPackage('sodium-native') as typeof Sodium };
  } catch {
    loaded = {};
  }
  return loaded.library;
}
