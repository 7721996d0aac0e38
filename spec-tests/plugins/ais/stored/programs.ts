import { B_01_01, SA_TIME_END as END, type SaError } from 'chorale/sdk';
import type { LibraryOptions } from 'chorale/sdk/library';
import { CkptLibrary, type CkptCheckpoint } from '../../../../plugins/ckpt/index.js';
import { EvtLibrary, type EvtCallbacks } from '../../../../plugins/evt/index.js';
import { CreationFlags, MsgLibrary, OpenFlags } from '../../../../plugins/msg/index.js';
import { A1, RWC, text } from '../../ckpt/cluster.js';

export const SERVICES = ['chorale/ckpt', 'chorale/evt', 'chorale/msg'];
export const NONE = 'none';
export const FILLED = 'kept a,b news';
const AUTOMATIC = { dispatch: 'automatic' } as const;
const QUEUE = { creationFlags: CreationFlags.PERSISTENT, size: [65_536, 0, 0, 0] as const, retentionTime: 0n };

function orNone(name: string): (error: SaError) => undefined {
  return (error) => {
    if (error.spec !== `SA_AIS_ERR_${name}`) throw error;
    return undefined;
  };
}

/** Short programs on one node. Each finalizes its handle, unless it says otherwise. */
export class Programs {
  constructor(private readonly options: () => LibraryOptions) {}

  /** Leaves the checkpoint open. */
  async write(name: string, data: string, retentionDuration = END): Promise<CkptCheckpoint> {
    const ckpt = await new CkptLibrary(this.options()).initialize({}, B_01_01);
    const checkpoint = await ckpt.checkpointOpen(name, { ...A1, retentionDuration }, RWC, END);
    await checkpoint.sectionCreate({ sectionId: 's' }, data).catch(orNone('EXIST'));
    await checkpoint.sectionOverwrite('s', data);
    return checkpoint;
  }

  /** Too large for a transfer within synchronization. */
  async writeLarge(name: string): Promise<void> {
    await using ckpt = await new CkptLibrary(this.options()).initialize({}, B_01_01);
    const [maxSections, maxSectionSize] = [20, 100_000];
    const sizes = { maxSections, maxSectionSize, checkpointSize: maxSections * maxSectionSize };
    const checkpoint = await ckpt.checkpointOpen(name, { ...A1, ...sizes, retentionDuration: END }, RWC, END);
    for (let at = 0; at < maxSections; at++)
      await checkpoint.sectionCreate({ sectionId: `s${at}` }, new Uint8Array(maxSectionSize));
  }

  async read(name: string): Promise<string> {
    await using ckpt = await new CkptLibrary(this.options()).initialize({}, B_01_01);
    const checkpoint = await ckpt.checkpointOpen(name, null, 1, END).catch(orNone('NOT_EXIST'));
    return checkpoint === undefined ? NONE : text((await checkpoint.read([{ sectionId: 's' }]))[0]);
  }

  async unlink(name: string): Promise<void> {
    await using ckpt = await new CkptLibrary(this.options()).initialize({}, B_01_01);
    await ckpt.checkpointUnlink(name);
  }

  async send(...messages: string[]): Promise<void> {
    await using msg = await new MsgLibrary(this.options()).initialize({}, B_01_01);
    await (await msg.queueOpen('Q', QUEUE, OpenFlags.CREATE, END).catch(orNone('BUSY')))?.close();
    for (const data of messages) await msg.messageSend('Q', { data, priority: 0 }, END);
  }

  /** Leaves the queue open if it has got `count` messages. */
  async receive(count = Infinity): Promise<string> {
    const msg = await new MsgLibrary(this.options()).initialize({}, B_01_01);
    const queue = await msg.queueOpen('Q', QUEUE, OpenFlags.CREATE, END);
    const all = [];
    while (all.length < count) {
      const got = await queue.messageGet(0n).catch(orNone('TIMEOUT'));
      if (got === undefined) break;
      all.push(text(got.message.data));
    }
    if (all.length < count) await msg.finalize();
    return all.join();
  }

  async publish(data: string, retentionTime = END): Promise<void> {
    await using evt = await new EvtLibrary(this.options()).initialize({}, B_01_01);
    const event = (await evt.channelOpen('E', RWC, END)).eventAllocate();
    event.attributesSet({ priority: 0, retentionTime });
    await event.publish(data);
  }

  /** The retained events, which precede one that this program publishes. */
  async retained(): Promise<string> {
    const all: string[] = [];
    let resolve: () => void;
    const hasAll = new Promise<void>((done) => (resolve = done));
    const eventDeliver: EvtCallbacks['eventDeliver'] = (_subscription, event) => {
      const data = text(event.dataGet());
      if (data === '') resolve();
      else all.push(data);
    };
    await using evt = await new EvtLibrary(this.options()).initialize({ eventDeliver }, B_01_01, AUTOMATIC);
    const channel = await evt.channelOpen('E', RWC, END);
    await channel.eventSubscribe([], 1);
    await channel.eventAllocate().publish('');
    await hasAll;
    return all.join();
  }

  async fill(): Promise<void> {
    await this.write('C', 'kept');
    await this.send('a', 'b');
    await this.publish('news');
  }

  /** `FILLED` after `fill`. It empties the queue. */
  async contents(): Promise<string> {
    return [await this.read('C'), await this.receive(), await this.retained()].join(' ');
  }
}
