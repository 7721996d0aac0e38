import { rejects } from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { thisHost } from '../../../../core/daemon/config/host.js';
import { loadConfig } from '../../../../core/daemon/config/load.js';
import { ModuleSource } from '../../../../core/daemon/config/sources/module.js';
import { LocalMachine } from '../../../../core/daemon/machine/local-machine.js';
import { MachineStore, StoredFiles } from '../../../../core/daemon/machine/machine-store.js';

const PAGE = new URL('../../../../docs/reference/node/configuration-sources.md', import.meta.url);

describe('a configuration module', () => {
  let directory: string;
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'module-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  it("of the manual stands for a file in the module's directory, also for plugins, and a recording omits its key", async () => {
    const [, code] = /```js\n([^]*?)```/.exec(readFileSync(PAGE, 'utf8'))!;
    const key = 'k'.repeat(128);
    const more = `secauth: on\nkey: ${key}\n}\nservice {\nname: ./own.js`;
    const path = write('inventory.mjs', code!.replace('secauth: on', more));
    write('inventory.json', '{ "a": "192.0.2.1", "b": "192.0.2.2" }');
    const host = { ...thisHost(), workingDirectory: directory, anyHost: true };
    const { config } = await loadConfig('module:inventory.mjs', host);
    expect(config.file).to.equal(`module:${path}`);
    expect(config.nodes.map(({ name }) => name)).to.deep.equal(['a', 'b']);
    expect(config.services.map(({ specifier }) => specifier)).to.include(join(directory, 'own.js'));
    const store = new MachineStore({ load: () => undefined, save() {} }, new LocalMachine(), undefined, config.file);
    const files = new StoredFiles(store);
    expect(files.read(files.configuration)).to.contain('ring0_addr: 192.0.2.2').and.contain(key);
    const entry = `machine.file.${path}`;
    expect(Buffer.from(store.withoutSecrets(entry, store.load(entry)!)).toString()).not.to.contain(key);
  });

  it('is refused with the cause, and without secrets, until its file is corrected', async () => {
    const source = new ModuleSource(join(directory, 'm.mjs'));
    await rejects(source.read(), /ENOENT/);
    for (const [code, problem] of [
      ['export default () => ({ password: "secret" })', /: it has returned the type object, and not a text;/],
      [
        'export default () => { throw new Error("no https://me:secret@host/x?token=secret") }',
        /\*\*\*@host\/x\?\*\*\*;/,
      ],
      ['export default () => { throw new Error("x".repeat(480) + " https://me:secret-word@h") }', /x https:\/\/\*+;/],
      ['process.exit(3)', /exited with code 3/],
    ] as const) {
      write('m.mjs', code);
      await rejects(source.read(), { exitCode: 8, message: problem });
    }
    write('m.mjs', 'export default async () => "good"');
    expect(String(await source.read())).to.equal('good');
  });

  it('is ended if it hangs', async () => {
    const path = write('m.mjs', 'export default () => { for (;;); }');
    await rejects(new ModuleSource(path, { timeoutMs: 200, retryMs: 1 }).read(), /no answer within 0.2 s/);
  });

  it('is watched again after a crash, and causes a reload for the change that it has missed', async () => {
    write('text', 'first');
    const path = write(
      'm.mjs',
      `import { readFileSync, writeFileSync } from 'node:fs';
      const file = new URL('text', import.meta.url);
      const read = () => readFileSync(file, 'utf8');
      export default read;
      export function watch() {
        if (read() !== 'first') return;
        writeFileSync(file, 'second');
        throw new Error('the connection is lost');
      }`,
    );
    const source = new ModuleSource(path, { timeoutMs: 60_000, retryMs: 1 });
    await source.read();
    const [node, lines] = [new EventEmitter(), [] as string[]];
    const log = { log: (_severity: string, line: string) => void lines.push(line) };
    const stop = source.watch(() => node.emit('reload'), { version: () => 0n, log });
    await once(node, 'reload').finally(stop);
    expect(source.text).to.equal('second');
    expect(lines.join()).to.match(/the configuration is unchanged: the connection is lost$/);
  });
});
