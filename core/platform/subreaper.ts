import { join } from 'node:path';
import { hasFile, heldProgram } from './held-files.js';
import { packageFolder } from './package-folder.js';

/** A program for native/src/subreaper to run. The fields are those of `struct command`. */
export interface SubreaperCommand {
  readonly cgroup?: string | undefined;
  readonly directory?: string | undefined;
  readonly user?: string;
  readonly openFiles?: number | undefined;
  readonly mode?: 'outlives' | 'abort' | 'foreground' | undefined;
  /** The program and its arguments. */
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** As for the addon, the one built on this machine takes precedence over the one from the package. */
export function subreaperPath(): string {
  const built = join(packageFolder(), 'native/build/Release/chorale-subreaper');
  return heldProgram(hasFile(built) ? built : join(packageFolder(), `native/prebuilt/linux-${process.arch}.subreaper`));
}

/** The format that read_command in native/src/subreaper/main.c reads. */
export function subreaperRequest(command: SubreaperCommand): Uint8Array {
  const { cgroup = '', directory = '', user = '', openFiles = '', mode = '', words, environment } = command;
  const variables = Object.entries(environment).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${value}`,
  );
  const fields = [cgroup, directory, user, `${openFiles}`, mode, `${words.length}`, ...words, ...variables];
  if (fields.some((field) => field.includes('\0')))
    throw new Error('a command and its variables cannot contain null bytes');
  const request = Buffer.from(`\0\0\0\0${fields.join('\0')}\0`);
  request.writeUInt32LE(request.length - 4);
  return request;
}
