import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { blockDevices } from '../../../../core/platform/block-devices.js';
import { SectorDevice } from '../../../../core/platform/sector-device.js';
import { blocksOf, contentOf, labelOf, makeDisk, openDisk } from '../../../../plugins/cman/qdisk/device.js';
import { Damage } from '../../../../plugins/cman/qdisk/layout-block.js';
import { DiskState, idleBlock, writeNodeBlock } from '../../../../plugins/cman/qdisk/layout-status.js';

const DISK_BYTES = 73_728;

describe('qdisk: a disk in a file', () => {
  let directory: string;
  let path: string;
  let devices: SectorDevice[];
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-qdisk-'));
    path = join(directory, 'disk');
    writeFileSync(path, new Uint8Array(DISK_BYTES));
    devices = [];
  });
  afterEach(async () => {
    for (const device of devices) await device.close();
    rmSync(directory, { recursive: true });
  });

  const open = async (write = false): Promise<SectorDevice> => {
    const device = await SectorDevice.open(path, { write });
    devices.push(device);
    return device;
  };
  const make = async (): Promise<SectorDevice> => {
    const device = await open(true);
    await makeDisk(device, { label: 'shop', host: 'n1', created: 1_800_000_000 });
    return device;
  };

  const refusal = (work: Promise<unknown>): Promise<string> => work.then(() => 'none', String);

  it('has a label, and an idle block for each node', async () => {
    await make();
    const device = await open();
    expect(await labelOf(device)).to.deep.equal({
      label: 'shop',
      host: 'n1',
      created: 1_800_000_000,
      sectorBytes: 512,
    });
    expect(await blocksOf(device)).to.deep.equal(
      Array.from({ length: 16 }, (_, index) => idleBlock(index + 1, 1_800_000_000)),
    );
  });

  it('shows each node what another has written', async () => {
    await make();
    const [first, second] = [await openDisk(await open(true)), await openDisk(await open(true))];
    const block = { ...idleBlock(3, 1_800_000_001), writer: 3, state: DiskState.RUNNING };
    await first.write(3, writeNodeBlock(block, first.sectorBytes));
    const sectors = await second.read();
    expect(sectors).to.have.length(16);
    expect(sectors[2]).to.deep.equal(writeNodeBlock(block, 512));
    // All other places are as they were.
    expect((await blocksOf(await open())).filter((one) => typeof one !== 'string' && one.state > 0)).to.have.length(1);
  });

  it('is not made of what is too short, and not opened if it is none', async () => {
    const device = await open(true);
    expect(await contentOf(device)).to.equal(undefined);
    expect(await refusal(openDisk(device))).to.match(/is blank, and is not a quorum disk/);
    truncateSync(path, DISK_BYTES - 1);
    const short = await open(true);
    expect(await refusal(contentOf(short))).to.match(/73727 bytes long/);
    expect(await refusal(openDisk(short))).to.match(/has 73728 at least/);
  });

  it('tells what a device holds, wherever that begins', async () => {
    const device = await make();
    expect(await contentOf(device)).to.equal('the quorum disk "shop"');
    const bytes = Buffer.alloc(DISK_BYTES);
    bytes.write('_BHRfS_M', 65_600);
    writeFileSync(path, bytes);
    expect(await contentOf(await open())).to.equal('data other than zeros');
    expect(readFileSync(path)).to.deep.equal(bytes);
  });

  it('made with other sectors is refused', async () => {
    await make();
    const large = { bytes: DISK_BYTES, sectorBytes: 4096 };
    const device = await open();
    const other = { ...large, read: device.read.bind(device), write: device.write.bind(device) };
    expect(await labelOf(other)).to.include({ label: 'shop' });
    expect(await refusal(openDisk(other))).to.match(/512 bytes and has 4096 here/);
  });

  it('is blank where nothing was written, and a folder is no disk', async () => {
    expect(await labelOf(await open())).to.equal(Damage.BLANK);
    expect(await refusal(SectorDevice.open(directory))).to.match(/neither a block device nor a plain file|EISDIR/);
  });

  it('is looked for on devices that are no part of others', () => {
    const device = (name: string, size: number, more?: string): void => {
      mkdirSync(join(directory, name, 'holders', ...(more === 'held' ? ['dm-0'] : [])), { recursive: true });
      if (more === 'md') mkdirSync(join(directory, name, 'md'));
      writeFileSync(join(directory, name, 'size'), `${size}\n`);
    };
    rmSync(path);
    device('sda', 100);
    device('sdb', 100, 'held');
    device('md0', 100, 'md');
    device('loop0', 0);
    device('cciss!c0d0', 100);
    expect(blockDevices(directory, '/dev')).to.deep.equal(['/dev/cciss/c0d0', '/dev/sda']);
    expect(blockDevices(join(directory, 'nowhere'))).to.deep.equal([]);
  });
});
