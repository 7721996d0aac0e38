import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import * as fc from 'fast-check';
import type { Machine } from '../../../../core/base/machine.js';
import type { Store } from '../../../../core/base/store.js';
import { ConfigText } from '../../../../core/daemon/config/config-text.js';
import { modeFor } from '../../../../core/daemon/config/file-mode.js';
import { decodeConfig } from '../../../../core/platform/text/decode.js';
import { MachineStore, StoredFiles } from '../../../../core/daemon/machine/machine-store.js';
import { editNodelist } from '../../../../core/features/management/daemon/edits.js';
import { checkedVersion } from '../../../../core/features/management/daemon/push.js';
import { ChangeKind } from '../../../../core/features/management/engine/messages.proto.js';
import { changeOf } from '../../../../core/features/management/engine/rules.js';
import { addService } from '../../../../plugins/amf/cli/service.js';
import { checkConfiguration, readConfiguration } from '../../../../plugins/amf/configuration/index.js';
import { readInitial } from '../../../../plugins/amf/configuration/initial.js';
import { nodeReferences } from '../../../../plugins/amf/configuration/node-references.js';
import { isPlain, parsed } from '../../../../plugins/amf/configuration/sections.js';
import { digestOf, withoutOtherSections } from '../../../../plugins/amf/configuration/text.js';
import { OwnFile, versionOnDisk } from '../../../../plugins/amf/storage/own-file.js';
import { FencingText } from '../../../../plugins/fence/cli/fencing-text.js';
import { RUN_SEED } from '../../../support/effort.js';
import { failure, load } from './host.js';
import { itemsOf, spelled, spellingsOf } from './spellings.js';

const PASSWORD = 'hunter2';
const ofNodes = (text: (id: number) => string): string => [1, 2, 3].map(text).join(' ');
const AMF =
  'amf { application { name: shop; nodes: n1 n2 n3; component { name: web; command: /bin/web --password größe } } }';
const FILE = itemsOf(`totem { version: 2; cluster_name: c; config_version: 7 }
  nodelist { ${ofNodes((id) => `node { name: n${id}; nodeid: ${id}; ring0_addr: 10.0.0.${id} }`)} }
  quorum { provider: corosync_votequorum; expected_votes: 5;
    device { model: net; votes: 2; net { algorithm: lms; tie_breaker: 3 } } }
  system { manage_config: yes; sched_rr: no }
  rings { name: a; keyfile: /key; wide: *; seed: far,n3 }
  ${AMF}
  service { name: chorale/fence }
  fencing { device { name: pdu; agent: fence_apc; password: ${PASSWORD} }
    ${ofNodes((id) => `node { nodeid: ${id}; method { device { name: pdu; port: ${id} } } }`)} }`);

const configOf = async (bytes: Buffer) => (await load(decodeConfig(bytes), { hostname: 'n1' })).config;

/** What the daemon takes from a file, without the keys of other programs. */
async function meaningOf(bytes: Buffer): Promise<Record<string, unknown>> {
  const own = (await configOf(bytes)).entries.filter(({ path }) => !/^(my-tool|vendor|a\/b|backup)\./.test(path));
  return Object.fromEntries(own.map(({ path, value }) => [path, value]));
}

async function edited(bytes: Buffer, edit: (file: ConfigText) => void): Promise<Record<string, unknown>> {
  const file = new ConfigText(bytes, 'file');
  edit(file);
  return meaningOf(file.bytes);
}

describe('the readers of corosync.conf', () => {
  let directory: string;
  before(() => void (directory = mkdtempSync(join(tmpdir(), 'chorale-spellings-'))));
  after(() => rmSync(directory, { recursive: true }));

  /** The capability `files` of a daemon with this file, or of a replay of its recording. */
  function filesOf(bytes: Buffer | string, isReplay = false): StoredFiles {
    const path = join(directory, 'corosync.conf');
    writeFileSync(path, bytes);
    const store = new MachineStore({} as Store, {} as Machine, undefined, path);
    const recorded = (key: string) => store.load(key) && store.withoutSecrets(key, store.load(key)!);
    return new StoredFiles(isReplay ? ({ load: recorded } as Store) : store);
  }

  const recordingOf = (bytes: Buffer | string): string => filesOf(bytes, true).read(join(directory, 'corosync.conf'))!;
  const sentByAmf = (files: StoredFiles): string => withoutOtherSections(readInitial(files, {})!.text);

  const forEachSpelling = async (check: (bytes: Buffer) => unknown, items = FILE): Promise<void> =>
    await fc.assert(
      fc.property(spellingsOf(items), async (bytes) => void (await check(bytes))),
      { seed: RUN_SEED, numRuns: 20, endOnFailure: true },
    );

  const READERS: Record<string, (bytes: Buffer) => unknown> = {
    'the daemon': meaningOf,
    "AMF's check": (bytes) => checkConfiguration(readInitial(filesOf(bytes), {})!.text, 'file'),
    "AMF's members": (bytes) => readConfiguration(sentByAmf(filesOf(bytes)), 'file'),
    "AMF's watch for a push": (bytes) => versionOnDisk(filesOf(bytes)),
    'chorale amf add': (bytes) => edited(bytes, (file) => addService(file, true)),
    'chorale fence add and remove': (bytes) =>
      edited(bytes, (file) => {
        const fencing = new FencingText(file, new Map());
        fencing.setDevice('ipmi', [['agent', 'fence_ipmilan']]);
        fencing.setPlug('ipmi', { nodeId: 2, name: 'n2' }, '7', { instead: true });
        fencing.remove('pdu', [{ nodeId: 3, name: 'n3' }]);
      }),
    'chorale config push': (bytes) => checkedVersion(bytes, 'file'),
    'chorale node remove': async (bytes) => {
      const [change, running] = [
        changeOf({ kind: ChangeKind.DELETE, nodeId: 3, wholeFile: true }),
        await configOf(bytes),
      ];
      return edited(bytes, (file) => editNodelist(file, change, running, [nodeReferences]));
    },
  };
  for (const [reader, read] of Object.entries(READERS)) {
    it(`each spelling means the same to ${reader} (seed ${RUN_SEED})`, async () => {
      const expected = await read(spelled(FILE));
      expect(expected).not.to.equal(undefined);
      await forEachSpelling(async (bytes) => expect(await read(bytes)).to.deep.equal(expected));
    });
  }

  it(`each spelling keeps its password from other users and from recordings (seed ${RUN_SEED})`, () =>
    forEachSpelling(
      (bytes) => {
        expect(modeFor(bytes, 0o644)).to.equal(0o600);
        expect(recordingOf(bytes)).to.include('fence_apc').and.not.include(PASSWORD);
        expect(() => checkedVersion(bytes, 'file')).to.throw('has passwords');
      },
      [...FILE.filter(([name]) => name !== 'amf'), ...itemsOf('system { flight_recorder: yes }')],
    ));

  it(`AMF sends only its section, in the syntax of release 0.5.0, and the same in a replay (seed ${RUN_SEED})`, () =>
    forEachSpelling((bytes) => {
      const sent = sentByAmf(filesOf(bytes));
      expect(sent).not.to.include(PASSWORD);
      expect(withoutOtherSections(sent)).to.equal(sent);
      const [live, replay] = [filesOf(bytes), filesOf(bytes, true)];
      expect(replay.isTranscoded(live.configuration)).to.equal(live.isTranscoded(live.configuration));
      for (const line of sent.split('\n')) expect(line.trim()).to.match(/^(|#.*|\w+\s*\{|\w+\s*:[^{]*|\})$/);
      expect(sentByAmf(filesOf(bytes, true))).to.equal(sent);
    }));

  const amf = `${spelled(itemsOf(AMF))}`;

  it("AMF finds its section after another program's, and not inside one", () => {
    expect(checkConfiguration(`my-tool {\n}\n${amf}`, 'file').applications).to.have.length(1);
    expect(readInitial(filesOf(`tool {\n${amf}}\n`), {})).to.equal(undefined);
  });

  it('AMF reports a second section, and one that a missing brace hides', () => {
    expect(() => checkConfiguration(`${amf}amf {\n}\n`, 'file')).to.throw(/^file:11: .*merge/);
    expect(() => checkConfiguration(readInitial(filesOf(`tool {\n${amf}`), {})!.text, 'file')).to.throw('has no end');
  });

  it('AMF knows the texts that an earlier release would reject', () => {
    const texts = [amf, `my-tool {\n}\n${amf}`, amf.replace('amf {', 'amf: {'), amf.replace('name', '\u200bname')];
    expect(texts.map(isPlain)).to.deep.equal([true, false, false, false]);
  });

  it('an AMF file of its own may have braces in values, long lines and mixed line endings', () => {
    expect(readConfiguration(amf.replace('\n', '\r'), 'file')).to.deep.equal(readConfiguration(amf, 'file'));
    for (const word of ['${HOME}', '{', 'x'.repeat(600)]) {
      const text = withoutOtherSections(amf.replace('größe', word));
      expect(JSON.stringify(readConfiguration(text, 'file'))).to.include(`"${word}"`);
    }
  });

  // Another digest would count as an edit of the file, which replaces the stored configuration.
  it('an upgrade leaves the digest of an amf section unchanged', () => {
    const section = Buffer.from('amf{ \r\n\t# Größe\r\n\r\n  name : a\t\r\n }\r\n', 'latin1');
    const sent = sentByAmf(filesOf(Buffer.concat([Buffer.from('totem {\r\n}\r\n'), section])));
    expect(digestOf(sent)).to.equal(digestOf(`${section}`.replaceAll('\r', '')));
  });

  it('AMF parses corosync.conf once for each reading, which blocks the ring', () => {
    const files = filesOf(`# once\n${spelled(FILE)}`);
    const before = parsed(files.read(files.configuration)!);
    versionOnDisk(files);
    const own = new OwnFile({ settings: {} } as never, { files, conf: { version: 0n, nodelist: new Map() } } as never);
    expect(own.current?.text).to.include('shop');
    expect(parsed(files.read(files.configuration)!) === before).to.equal(true);
  });

  for (const [what, broken] of Object.entries({
    'an equals sign': `fencing {\npassword = ${PASSWORD}\n}`,
    'a misspelt section': `fencng {\npassword ${PASSWORD}\n}`,
    'a section on one line': `service { password: ${PASSWORD} }`,
    'a brace in the password': `service {\npassword: ${PASSWORD}{${PASSWORD}\n}`,
    'a brace after the password': `service {\npassword: ${PASSWORD}{\n}\nservice {\npassword: ${PASSWORD}{`,
    'a brace in a command': `amf {\ncommand: web \${X} --password ${PASSWORD}\n}`,
    'an amf section without an end': `amf {\nfencing {\npassword: ${PASSWORD}\n}`,
    'more errors than are reported': `${'?\n'.repeat(60)}password = ${PASSWORD}`,
  })) {
    it(`a file that does not parse, with ${what}, shows no password`, async () => {
      expect(recordingOf(broken)).not.to.include(PASSWORD);
      expect((await failure(broken)).message).not.to.include(PASSWORD);
      expect(modeFor(Buffer.from(broken), 0o644)).to.equal(0o600);
    });
  }
});
