/**
 * The build bundles inversify's 200 files into this module (esbuild.config.js): loading them separately took a fifth of the daemon's
 * startup time.
 */
export { Container, ContainerModule, inject, injectable, postConstruct, preDestroy } from 'inversify';
export type { ServiceIdentifier } from 'inversify';
