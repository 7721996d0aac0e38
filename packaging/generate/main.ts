/** `npm run generate`: writes the codec of each .proto file, the messages of the C libraries and the schemas of cluster.conf. The build and the linter run it first. */
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { generateCodec } from '../../core/cli/proto.js';

const ROOT = resolve(import.meta.dirname, '../..');
const FOLDERS = ['core', 'plugins', 'examples', 'spec-tests/core/daemon/ipc', 'spec-tests/core/sdk'];
const IS_LIKE_A_USERS = /^examples$|sdk$/;

/** An unchanged file keeps its modification time, which make and the tests' loader compare with their output. */
function update(path: string, text: string): void {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

for (const folder of FOLDERS) {
  for (const file of readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })) {
    if (file.includes('node_modules/')) continue;
    const path = join(ROOT, folder, file);
    if (file.endsWith('.proto'))
      update(
        `${path}.ts`,
        generateCodec(readFileSync(path, 'utf8'), basename(file), [dirname(path)], IS_LIKE_A_USERS.test(folder)),
      );
    // Git leaves an ignored codec behind when its source moves, and stale imports would still compile.
    else if (file.endsWith('.proto.ts') && !existsSync(path.slice(0, -'.ts'.length))) rmSync(path);
  }
}

// This module imports the codecs.
const { SERVICES, filesOf } = await import('./c-messages.js');
const messages = join(ROOT, 'native/ais/src/messages');
const files = new Map((await Promise.all(SERVICES.map(filesOf))).flatMap((ofService) => [...ofService]));
for (const [name, text] of files) update(join(messages, name), text);
// A stale file would still be compiled and packed.
for (const name of readdirSync(messages)) if (!files.has(name)) rmSync(join(messages, name), { recursive: true });

const { relaxNgSchema } = await import('./relax-ng.js');
const { slapdSchema, slapdSchemaLdif } = await import('./ldap-schema.js');
update(join(ROOT, 'packaging/schema/cluster.rng'), relaxNgSchema());
update(join(ROOT, 'packaging/schema/cluster.schema'), slapdSchema());
update(join(ROOT, 'packaging/schema/cluster.ldif'), slapdSchemaLdif());
