import { dirname } from 'node:path';
import { attempt, messageOf } from '../base/errors.js';
import type { ClusterConfig, ServiceConfig } from './config/model.js';
import { ExitCode, StartError } from '../host/contract/errors.js';
import { locatePlugin } from '../host/loading/locate-plugin.js';

/** A configured service without which the node has started. */
export interface LeftOutService {
  readonly section: ServiceConfig;
  readonly cause: string;
}

export class ServiceImportError extends StartError {
  constructor({ name }: ServiceConfig, cause: unknown) {
    super(ExitCode.SERVICE_ENGINE, `service "${name}": ${messageOf(cause)}`, { cause });
  }
}

/** The bundled plugins are not optional, because quorum, fencing and the supervision of workloads are among them. */
export function isOptional({ specifier, isImplied }: ServiceConfig, { file }: ClusterConfig): boolean {
  // A plugin that the file lists may have the name or the id of one that it only implies.
  if (isImplied) return true;
  return attempt(() => locatePlugin(specifier, { directory: dirname(file) }))?.startsWith('chorale/') !== true;
}

export function leftOut(section: ServiceConfig, error: unknown): LeftOutService {
  const cause = messageOf(error instanceof ServiceImportError ? error.cause : error);
  return { section, cause: cause.replace(/\s*\n\s*/g, ' ').replace(/\.$/, '') };
}
