// The migrations that the bundled plugins call, through `chorale/sdk/internal`.
export { MISREAD_FILE, UpgradedFile } from './amf-file.js';
export type { Spelling } from './amf-file.js';
export { SharedFlagsImport } from './rgmanager-flags.js';
