import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { CommandError } from '../../../core/client/command/context.js';
import { deviceWith } from '../../../plugins/cman/qdisk/cli/find.js';
import qdiskFamily from '../../../plugins/cman/qdisk/cli/index.js';
import { SectorDevice } from '../../../core/platform/sector-device.js';
import { openDisk } from '../../../plugins/cman/qdisk/device.js';
import { DiskState, idleBlock, writeNodeBlock } from '../../../plugins/cman/qdisk/layout-status.js';
import { testProgram, type TestProgram } from './program.js';

const DISK_BYTES = 73_728;

describe('cli: chorale qdisk', () => {
  let directory: string;
  let device: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-qdisk-'));
    device = join(directory, 'disk');
    writeFileSync(device, new Uint8Array(DISK_BYTES));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const qdisk = async (...args: string[]): Promise<TestProgram> => {
    const program = testProgram([qdiskFamily]);
    await program.run('qdisk', ...args);
    return program;
  };
  const refusal = (...args: string[]): Promise<CommandError> =>
    qdisk(...args).then(
      () => expect.fail('it was not refused'),
      (error: unknown) => error as CommandError,
    );
  /** As node 2 does. */
  const writeAs = async (state: DiskState, time: number): Promise<void> => {
    await using opened = await SectorDevice.open(device, { write: true });
    const disk = await openDisk(opened);
    await disk.write(2, writeNodeBlock({ ...idleBlock(2, time), writer: 2, state, visible: [1, 2] }, 512));
  };

  it('makes a disk, and shows it', async () => {
    expect((await qdisk('make', device, 'shop')).out).to.deep.equal([`${device} is the quorum disk "shop"`]);
    const [head, row] = (await qdisk('list', device)).out;
    expect(head!.split(/ {2,}/)).to.deep.equal(['device', 'label', 'made', 'host', 'nodes']);
    const today = new Date().toISOString().slice(0, 10);
    expect(row!.split(/ {2,}/)).to.deep.equal([device, 'shop', today, hostname(), 'none']);
  });

  it('shows who uses a disk, and who has stopped to', async () => {
    await qdisk('make', device, 'shop');
    const now = Math.floor(Date.now() / 1000);
    await writeAs(DiskState.MASTER, now);
    expect((await qdisk('list', device)).out[1]).to.match(/ {2}2 master$/);
    await writeAs(DiskState.MASTER, now - 7200);
    expect((await qdisk('list', device)).out[1]).to.match(/ {2}2 master 2 h 0 min ago$/);
    const [disk] = JSON.parse((await qdisk('list', device, '--json')).out[0]!) as { nodes: object[] }[];
    expect(disk).to.deep.include({ device, label: 'shop', host: hostname(), sectorBytes: 512 });
    expect(disk!.nodes).to.have.length(16);
    expect(disk!.nodes[1]).to.deep.equal({
      nodeId: 2,
      state: 'master',
      writer: 2,
      writtenMs: (now - 7200) * 1000,
      visible: [1, 2],
      quorate: [],
    });
  });

  it('touches nothing that may be wanted still, unless it is forced', async () => {
    const text = Buffer.alloc(DISK_BYTES);
    text.write('a file system', 1024);
    writeFileSync(device, text);
    const error = await refusal('make', device, 'shop');
    expect(error).to.be.instanceOf(CommandError);
    expect(error.message).to.contain(device).and.to.contain('--force');
    expect(readFileSync(device)).to.deep.equal(text);
    await qdisk('make', device, 'shop', '--force');
    expect((await refusal('make', device, 'other')).message).to.contain('holds the quorum disk "shop"');
    expect((await qdisk('list', device)).out[1]).to.contain('shop');
  });

  it('says what is wrong with a device or label', async () => {
    const { err, exitCodes } = await qdisk('list', device);
    expect(err).to.deep.equal([`chorale: ${device} is not a quorum disk: it is blank`]);
    expect(exitCodes).to.deep.equal([1]);
    expect((await refusal('make', join(directory, 'nothing'), 'shop')).message).to.contain('ENOENT');
    writeFileSync(device, new Uint8Array(512));
    expect((await refusal('make', device, 'shop')).message).to.contain('a quorum disk has 73728 at least');
    for (const label of ['', 'x'.repeat(120)]) {
      expect(await refusal('make', device, label)).to.have.property('code', 'commander.invalidArgument');
    }
  });

  it('finds a disk by its label, if one alone has it', async () => {
    const other = join(directory, 'other');
    writeFileSync(other, new Uint8Array(DISK_BYTES));
    const found = (label: string): Promise<string> =>
      deviceWith({ label, device: undefined }, [device, other]).catch(String);
    await qdisk('make', device, 'shop');
    expect(await found('shop')).to.equal(device);
    expect(await found('office')).to.contain('no block device has a quorum disk "office"');
    await qdisk('make', other, 'shop');
    expect(await found('shop')).to.contain(`several devices have a quorum disk "shop" (${device}, ${other})`);
  });

  it('runs only beside a daemon', async () => {
    const error = await refusal('run', '--device', device, '--socket', join(directory, 'none.sock'));
    expect(error).to.include({ exitCode: 3 });
    expect(readFileSync(device).every((byte) => byte === 0)).to.equal(true);
  });
});
