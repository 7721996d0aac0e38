import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CORE_SERVICE_NAMES } from '../base/core-services.js';
import { heldPath } from './held-files.js';
import { packageFolder } from './package-folder.js';

/** The Corosync release whose protocols and client interfaces this version implements. */
const COMPATIBLE_RELEASE = 'Corosync 3.1.7';

/** @internal The version of the package. */
export function packageVersion(): string {
  const file = heldPath(join(packageFolder(), 'package.json'));
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as { version: string }).version : 'unknown';
}

/** The features of this build, on one line. */
export function builtInFeatures(): string {
  return `transports: knet udp udpu iba; services: ${CORE_SERVICE_NAMES.join(' ')}; systemd`;
}

/** The output of `choraled -v`. */
export function versionText(): string {
  return [
    `Chorale Cluster Engine, version '${packageVersion()}'`,
    `Speaks the protocols of ${COMPATIBLE_RELEASE}`,
    `Node.js ${process.versions.node} on ${process.platform} ${process.arch}`,
    '',
    `Built-in features: ${builtInFeatures()}`,
  ].join('\n');
}
