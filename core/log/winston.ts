/** What is used of winston. The build puts its 80 files into the one that this becomes (esbuild.config.js), for a quicker start. */
export { createLogger } from 'winston';
export type { Logger as WinstonLogger } from 'winston';
export { default as Transport } from 'winston-transport';
