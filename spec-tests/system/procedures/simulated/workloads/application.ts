import type { Capabilities } from '../../../../../core/host/contract/capabilities.js';
import { HaState } from '../../../../../plugins/amf/index.js';
import { AmfMachine, type ComponentProgram } from '../../../../plugins/amf/machine.js';
import type { ProcedureCluster } from '../cluster.js';
import type { Daemon } from '../daemon.js';
import { Property } from '../properties.js';
import { MAX_DELAY_MS, Workload } from './workload.js';

const CALLBACK_MS = 100;

/** An AMF application with one active and one standby component, which may run on any host. */
export class ApplicationWorkload extends Workload<ProcedureCluster> {
  private readonly components = new Map<ComponentProgram, Daemon>();
  private activeAt = 0;

  get active(): Daemon[] {
    return [...this.components].flatMap(([{ works }, daemon]) =>
      daemon.isRunning && [...works.values()].includes(HaState.ACTIVE) ? daemon : [],
    );
  }

  capabilities(daemon: Daemon): Capabilities {
    const application = {
      nodes: this.cluster.hosts.map(({ id }) => `n${id}`),
      components: { c: { category: 'sa_aware', instantiate: '/start', cleanup: '/clean' } },
    };
    const configuration = JSON.stringify({ startupTimeout: 2000, applications: { A: application } });
    const machine = new AmfMachine(daemon.id, () => this.cluster, configuration);
    machine.began = (component) => this.watch(component, daemon);
    return machine.boot();
  }

  check(): void {
    const { cluster, active } = this;
    const { uptime } = this.outages;
    if (active.length > 0) this.activeAt = uptime;
    if (uptime - this.activeAt > MAX_DELAY_MS) cluster.violate(Property.ACTIVE, 'no component is active');
    if (active.length > 1)
      cluster.violate(Property.ONE_ACTIVE, `nodes ${active.map(({ id }) => id).join(' and ')} are active`);
    const drained = active.find(({ isDrained }) => isDrained);
    if (drained !== undefined) cluster.violate(Property.DRAINED, `the component on node ${drained.id} is active`);
  }

  private watch(component: ComponentProgram, daemon: Daemon): void {
    this.components.set(component, daemon);
    component.delayMs = () => CALLBACK_MS;
    component.answers = () => {
      this.check();
      return 'OK';
    };
    component.process.watchers.add(({ signal }) => {
      this.components.delete(component);
      if (signal === undefined) return;
      const isPlanned = daemon.isStopping && !this.cluster.hosts.some(({ hasFailed }) => hasFailed);
      if (isPlanned || !this.outages.isOngoing)
        this.cluster.violate(
          Property.NOT_KILLED,
          `${signal} on node ${daemon.id} after ${component.words.slice(-2).join(', ')}`,
        );
    });
  }
}
