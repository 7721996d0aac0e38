import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Lab } from '../interop/lab.js';
import type { Copy } from './history.js';

const COMPONENT = fileURLToPath(new URL('../../../dist/spec-tests/system/faults/component.js', import.meta.url));

/** An application that AMF keeps running on one node at a time, observed through the heartbeats that it writes. */
export class Application {
  private readonly file: string;
  private readonly byPid = new Map<number, Copy>();
  /** Of the file, whole lines only. */
  private bytesRead = 0;

  constructor(lab: Lab, preferred = 1) {
    this.file = lab.file('heartbeats');
    writeFileSync(this.file, '');
    const nodes = Array.from(
      { length: lab.settings.nodes },
      (_, i) => `n${((i + preferred - 1) % lab.settings.nodes) + 1}`,
    );
    const components = { worker: { command: [process.execPath, COMPONENT, this.file] } };
    writeFileSync(lab.file('amf.json'), JSON.stringify({ applications: { single: { nodes, components } } }));
  }

  /** Every process that has run, in the order of their last heartbeats. */
  get copies(): Copy[] {
    const copies = this.byPid;
    for (const line of readFileSync(this.file).toString('latin1', this.bytesRead).split('\n').slice(0, -1)) {
      this.bytesRead += line.length + 1;
      const [node, pid, at] = line.split(' ').map(Number) as [number, number, number];
      copies.set(pid, { node, pid, from: copies.get(pid)?.from ?? at, to: at });
    }
    return [...copies.values()].sort((a, b) => a.to - b.to);
  }
}
