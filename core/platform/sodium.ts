import type Sodium from 'sodium-native';
import { messageOf } from '../base/errors.js';
import { requireInPackage } from './package-folder.js';

let library: typeof Sodium | undefined;

/** libsodium, which is loaded with the first key. Throws an Error with the remedy if it does not load. */
export function sodium(): typeof Sodium {
  try {
    return (library ??= requireInPackage('sodium-native') as typeof Sodium);
  } catch (cause) {
    throw new Error(
      `keys and encryption need the package sodium-native, which does not load on this host (${messageOf(cause).split('\n')[0]}). ` +
        'Use Linux on x64 or arm64 with glibc 2.33 or later, or Alpine; on such a host, install Chorale again',
      { cause },
    );
  }
}
