import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from 'chorale';
import { defineService } from 'chorale/sdk';
import { ControlClient } from '../../../../core/client/control-client.js';
import { warningsOf } from '../../../../core/client/protocol/node-warnings.js';

/** Writes a defined service with id 51, whose change returns its name and a count. Returns the file. */
export function writeService(directory: string, name: string): string {
  const file = join(directory, `${name}.mjs`);
  const add = `({ state }) => (state.set('n', (state.get('n') ?? 0) + 1), '${name} ' + state.get('n'))`;
  const definition = `{ name: '${name}', id: 51, changes: { add: ${add} } }`;
  writeFileSync(file, `import { defineService } from 'chorale/sdk';\nexport default defineService(${definition});`);
  return file;
}

export function add(client: Cluster, name: string): Promise<string> {
  return client.service(defineService({ name, id: 51, changes: { add: (): string => '' } })).add();
}

export async function warningsAt(path: string): Promise<string> {
  const control = await ControlClient.connect({ path });
  return warningsOf(await control.overview().finally(() => control.close())).join('\n');
}
