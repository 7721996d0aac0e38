/**
 * The container library. The build puts its 200 files into the one that this becomes (esbuild.config.js): loading them took a fifth
 * of the time in which a daemon starts.
 */
export { Container, ContainerModule, inject, injectable } from 'inversify';
export type { ServiceIdentifier } from 'inversify';
