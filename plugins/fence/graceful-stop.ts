import type { PluginContext } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';

const encoder = new TextEncoder();

/** Remembers on disk that this node has stopped gracefully and has not been a member since. It only lengthens a delay. */
export class GracefulStop {
  isRecorded = false;
  private readonly key: string;

  constructor(private readonly context: Pick<PluginContext, 'nodeId' | 'store'>) {
    this.key = `node${context.nodeId}.stop`;
  }

  load(): void {
    this.isRecorded = attempt(() => new TextDecoder().decode(this.context.store.load(this.key))) === 'stopped\n';
  }

  record(hasStopped: boolean): void {
    if (hasStopped === this.isRecorded) return;
    this.isRecorded = hasStopped;
    attempt(() => this.context.store.save(this.key, encoder.encode(hasStopped ? 'stopped\n' : 'running\n')));
  }
}
