/** The parts of winston in use. The build bundles its 80 files into this module (esbuild.config.js), for a faster start. */
export { createLogger } from 'winston';
export type { Logger as WinstonLogger } from 'winston';
export { default as Transport } from 'winston-transport';
