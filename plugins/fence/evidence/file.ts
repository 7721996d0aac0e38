import type { PluginContext } from 'chorale/sdk/engine';
import { messageOf } from 'chorale/sdk/library';
import { parseEntries, type Entries } from './table.js';

/** This node's copy of the evidence. After a cold start, nobody else can tell a node that is off from a wrong plug. */
export class EvidenceFile {
  private readonly key: string;
  private text = '';

  constructor(private readonly context: Pick<PluginContext, 'nodeId' | 'store' | 'log'>) {
    this.key = `node${context.nodeId}.ports`;
  }

  load(): Entries | 'missing' | 'damaged' {
    try {
      const bytes = this.context.store.load(this.key);
      if (bytes === undefined) return 'missing';
      this.text = new TextDecoder().decode(bytes);
      return parseEntries(this.text);
    } catch (error) {
      this.warn('read', error);
      return 'damaged';
    }
  }

  save(entries: Entries): void {
    const text = `${JSON.stringify(entries)}\n`;
    if (text === this.text) return;
    this.text = text;
    try {
      this.context.store.save(this.key, new TextEncoder().encode(text));
    } catch (error) {
      this.warn('written', error);
    }
  }

  private warn(verb: string, error: unknown): void {
    const cause = `fence.${this.key} in the state directory cannot be ${verb} (${messageOf(error)})`;
    this.context.log.log('warning', `${cause}. This node gets its evidence from the other nodes and the devices`);
  }
}
