import { type Cluster, connect } from 'chorale';
import type { SimulatedProgram } from 'chorale/testing';
import type { Host } from '../../plugins/fence/search/host.js';
import type { World } from '../../plugins/fence/search/world.js';
import { Property } from './properties.js';

const PROGRAMS_PER_HOST = 3;
const INTERVAL_MS = 15_000;

/** Programs that outlive their daemon, so that their sessions attach again in another order. They take numbers from one counter. */
export class LastingPrograms {
  /** By host. A host without power has none. */
  private readonly programs = new Map<Host, SimulatedProgram[]>();
  private readonly taken = new Set<number>();

  constructor(private readonly world: World) {}

  /** Does nothing if they run. */
  begin(host: Host): void {
    if (this.programs.has(host)) return;
    const programs = Array.from({ length: PROGRAMS_PER_HOST }, () => this.world.cluster.program(host.id));
    this.programs.set(host, programs);
    for (const program of programs) void this.run(host, program);
  }

  end(host: Host): void {
    for (const program of this.programs.get(host) ?? []) program.kill();
    this.programs.delete(host);
  }

  private async run(host: Host, program: SimulatedProgram): Promise<void> {
    const client = await connect(program, { timeoutMs: Infinity }).catch(() => undefined);
    while (client !== undefined && this.programs.get(host)?.includes(program)) {
      await this.take(host, client).catch((error: unknown) => this.world.note(`${host.id} PROGRAM ${String(error)}`));
      await new Promise<void>((resolve) => program.clock.timer(resolve).start(INTERVAL_MS));
    }
  }

  private async take({ id }: Host, client: Cluster): Promise<void> {
    const { value } = await client.map.update<number>('counter', (last = 0) => last + 1);
    if (this.taken.has(value)) this.world.observer.violate(Property.UNIQUE, `node ${id} gets ${value} again`);
    this.taken.add(value);
  }
}
