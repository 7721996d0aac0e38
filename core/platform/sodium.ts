import type Sodium from 'sodium-native';
import { attempt } from '../base/errors.js';
import { requireInPackage } from './package-folder.js';

let loaded: { readonly library: typeof Sodium | undefined } | undefined;

/** libsodium, which is loaded with the first key. Undefined where sodium-native has no addon that loads, as with musl. */
export function sodium(): typeof Sodium | undefined {
  loaded ??= { library: attempt(() => requireInPackage('sodium-native') as typeof Sodium) };
  return loaded.library;
}
