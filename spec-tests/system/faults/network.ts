import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { addressOf } from '../interop/lab-configuration.js';
import { namespaceOf } from '../interop/lab.js';
import type { Fault } from './schedule.js';

const run = promisify(execFile);
const LINKS = [0, 1];

/** What is wrong with the laboratory's network: any number of faults at the same time. */
export class Network {
  private readonly faults = new Set<Fault>();
  /** The rules in force, by host. */
  private readonly rules = new Map<number, string>();
  private applied = Promise.resolve();

  constructor(private readonly nodes: number) {}

  begin(fault: Fault): Promise<void> {
    this.faults.add(fault);
    return this.apply();
  }

  end(fault: Fault): Promise<void> {
    this.faults.delete(fault);
    return this.apply();
  }

  /** One change after the other: each ends with the rules as they should be then. */
  private apply(): Promise<void> {
    this.applied = this.applied.then(async () => {
      await Promise.all(Array.from({ length: this.nodes }, (_, i) => this.filter(i + 1)));
    });
    return this.applied;
  }

  /** Each host drops what should not have reached it. */
  private async filter(node: number): Promise<void> {
    const rules: string[] = [];
    for (let from = 1; from <= this.nodes; from++) {
      for (const link of LINKS) {
        if (from !== node && this.isCut(from, node, link)) rules.push(`ip saddr ${addressOf(from, 4, link)} drop`);
      }
    }
    for (const fault of this.faults) {
      if (fault.kind === 'loss' && fault.node === node) {
        rules.push(`iifname "eth*" numgen random mod 100 < ${fault.percent} drop`);
      }
    }
    if (rules.join() === (this.rules.get(node) ?? '')) return;
    this.rules.set(node, rules.join());
    const table = [
      'table inet faults',
      'delete table inet faults',
      'table inet faults {',
      'chain in {',
      'type filter hook input priority 0',
      ...rules,
      '}',
      '}',
      '',
    ].join('\n');
    const applying = run('ip', ['netns', 'exec', namespaceOf(node), 'nft', '-f', '-']);
    applying.child.stdin!.end(table);
    await applying;
  }

  private isCut(from: number, to: number, link: number): boolean {
    return [...this.faults].some((fault) => {
      if (fault.kind === 'link down') return fault.link === link && [from, to].includes(fault.node);
      if (fault.kind === 'split') {
        return [fault.nodes, fault.others].every((side) => side.includes(from) || side.includes(to));
      }
      if (fault.kind === 'cut') return fault.nodes.includes(from) && fault.nodes.includes(to);
      return fault.kind === 'deafen' && fault.nodes[0] === from && fault.nodes[1] === to;
    });
  }
}
