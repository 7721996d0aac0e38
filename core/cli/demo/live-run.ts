import type { Style } from '../../command/style.js';
import { addressOf, ringNameOf } from '../../platform/loopback-layout.js';
import type { DemoCluster, Verdict } from './demo-cluster.js';
import type { EventLog } from './event-log.js';
import { InteractiveScreen } from '../commands/interactive.js';
import type { InteractiveView } from '../commands/interactive.js';
import type { Screen } from '../../command/screen.js';
import { view } from './view.js';

const FRAME_MS = 200;
/** The rates that the s key cycles through, in messages per second per node. */
const RATES: readonly number[] = [100, 500, 2000, 0, 10];
const MAX_EVENTS = 100;

/** Runs the interactive demo until the user quits. */
export async function runLive(
  cluster: DemoCluster,
  options: { readonly rate: number },
  log: EventLog,
  style: Style,
  stop: AbortSignal,
): Promise<Verdict> {
  const screen = new InteractiveScreen(process.stdout, process.stdin);
  const controls = new Controls(cluster, log, style, screen);
  const frames = setInterval(controls.draw, FRAME_MS);
  cluster.rate = options.rate;
  await screen.run(controls, stop).finally(() => clearInterval(frames));
  process.stdout.write('the nodes leave ...\n');
  return cluster.judge();
}

/** Draws the screen and handles keys. */
class Controls implements InteractiveView {
  private leaving = false;

  constructor(
    private readonly cluster: DemoCluster,
    private readonly log: EventLog,
    private readonly style: Style,
    private readonly screen: Screen,
  ) {}

  start(): void {
    this.draw();
  }

  key(key: string): void {
    if (key >= '1' && key <= '9' && Number(key) <= this.cluster.nodes.length) {
      this.toggle(Number(key));
      this.leaving = false;
    } else {
      this.leaving = key === 't' && !this.leaving;
      if (key === 's') this.faster();
    }
  }

  private toggle(id: number): void {
    if (!this.cluster.node(id).runs) this.cluster.restart(id);
    else if (this.leaving) this.cluster.leave(id);
    else this.cluster.kill(id);
  }

  private faster(): void {
    const place = RATES.indexOf(this.cluster.rate);
    this.cluster.rate = RATES[(place + 1) % RATES.length]!;
  }

  readonly draw = (): void => {
    const { cluster, screen } = this;
    const nodes = cluster.nodes.map(({ id, pid, life, status, rings }) => {
      const site = cluster.hasRings && { site: { name: ringNameOf(id), view: rings } };
      return { id, pid, life, status, address: addressOf(id), progress: cluster.check.progress(id), ...site };
    });
    const { compared, faults } = cluster.check;
    const { elapsedMs, rate } = cluster;
    const model = {
      nodes,
      compared,
      faults,
      elapsedMs,
      rate,
      leaving: this.leaving,
      events: this.log.last(MAX_EVENTS),
    };
    screen.draw(view(model, screen.width, screen.height, this.style));
  };
}
