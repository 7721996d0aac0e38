import { writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { generateC } from '../proto-c.js';
import { generateCodec } from '../proto.js';
import { ProtoError, readProto } from '../proto-source.js';
import type { Output } from '../../client/command/context.js';

/**
 * Writes FILE.proto.ts beside each .proto file or, with `c`, PATH.h and PATH.c for a single file. Throws a ProtoError or a file system
 * error.
 */
export function makeCodecs(
  files: readonly string[],
  { c, protoPath = [] }: { readonly c?: string; readonly protoPath?: readonly string[] },
  output: Output,
): void {
  const write = (target: string, text: string): void => {
    writeFileSync(target, text);
    output.out(`${target} written`);
  };
  if (c !== undefined && files.length > 1) {
    throw new ProtoError('--c is for one .proto file at a time; run the command for each, with a path of its own');
  }
  if (c === '-') throw new ProtoError('--c writes two files, PATH.h and PATH.c: give it a path');
  for (const file of files) {
    const proto = readProto(file);
    const directories = [dirname(file), ...protoPath, '.'];
    if (c === undefined) {
      write(`${file}.ts`, generateCodec(proto, basename(file), directories, true));
      continue;
    }
    const { header, source } = generateC(proto, basename(file), basename(c), directories);
    write(`${c}.h`, header);
    write(`${c}.c`, source);
  }
}
