import type { Style } from '../commands/style.js';
import { addressOf, ringNameOf } from '../../platform/loopback-layout.js';
import type { DemoCluster, Verdict } from './demo-cluster.js';
import type { EventLog } from './event-log.js';
import { Screen } from '../commands/screen.js';
import { view } from './view.js';

const FRAME_MS = 200;
/** The rates that the s key cycles through, in messages per second per node. */
const RATES: readonly number[] = [100, 500, 2000, 0, 10];
const MAX_EVENTS = 100;
const CTRL_C = '\u0003';

/** Runs the interactive demo until the user quits. */
export async function runLive(
  cluster: DemoCluster,
  options: { readonly rate: number },
  log: EventLog,
  style: Style,
  stop: AbortSignal,
): Promise<Verdict> {
  const screen = new Screen(process.stdout);
  const restoreTerminal = (): void => {
    screen.leave();
    if (process.stdin.isTTY) process.stdin.setRawMode(false);
  };
  // Restore the terminal however the process exits.
  process.on('exit', restoreTerminal);
  process.stdin.setRawMode(true).resume();
  screen.enter();
  cluster.rate = options.rate;
  try {
    await new Controls(cluster, log, style, screen).run(stop);
  } finally {
    restoreTerminal();
    process.off('exit', restoreTerminal);
    process.stdin.pause();
  }
  process.stdout.write('the nodes leave ...\n');
  return cluster.judge();
}

/** Draws the screen and handles keys. */
class Controls {
  private leaving = false;
  private quit: () => void = () => undefined;

  constructor(
    private readonly cluster: DemoCluster,
    private readonly log: EventLog,
    private readonly style: Style,
    private readonly screen: Screen,
  ) {}

  /** Resolves when the user quits or `stop` is aborted. */
  async run(stop: AbortSignal): Promise<void> {
    const { stdin, stdout } = process;
    const frames = setInterval(this.draw, FRAME_MS);
    stdin.on('data', this.typed);
    stdout.on('resize', this.redraw);
    process.on('SIGCONT', this.resume);
    try {
      await new Promise<void>((resolve) => {
        this.quit = resolve;
        stdin.on('end', resolve);
        stop.addEventListener('abort', () => resolve(), { once: true });
        if (stop.aborted) resolve();
        this.draw();
      });
    } finally {
      clearInterval(frames);
      stdin.off('data', this.typed);
      stdout.off('resize', this.redraw);
      process.off('SIGCONT', this.resume);
    }
  }

  private readonly typed = (bytes: Buffer): void => {
    const text = bytes.toString();
    // Ignore escape sequences, such as arrow keys.
    if (text.startsWith('\u001b')) return;
    for (const key of text) this.key(key);
    this.draw();
  };

  private key(key: string): void {
    if (key === 'q' || key === 'Q' || key === CTRL_C) {
      this.quit();
    } else if (key >= '1' && key <= '9' && Number(key) <= this.cluster.nodes.length) {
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

  private readonly redraw = (): void => {
    this.screen.forget();
    this.draw();
  };

  /** A shell that stopped and continued this process has reset the terminal. */
  private readonly resume = (): void => {
    process.stdin.setRawMode(true);
    this.screen.enter();
    this.draw();
  };

  private readonly draw = (): void => {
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
