import type { Clock } from '../../../base/clock.js';
import { NO_NAMES } from '../../../base/node-list.js';
import { CatchUpWatch } from '../../../host/stopping/catch-up-watch.js';
import type { ServiceAnswer } from '../../../host/contract/departure.js';
import type { Maintenance } from '../../../services/maintenance/contract.js';
import type { RingView } from './ring-view.js';

/** Limits the questions, each of which costs a message from every member. */
const ASK_MS = 200;

/** Asks the members repeatedly whether all of them count for every service. */
export class Readiness {
  /** When a catch-up was last running, or the watch began. */
  progressAt: number;
  private latest: { readonly view: RingView; readonly answers: readonly ServiceAnswer[] } | undefined;
  private readonly catchUps = new CatchUpWatch();
  /** The service that has an open question. One that is restarted never answers. */
  private asked: Maintenance | undefined;
  private notBefore = 0;

  constructor(
    private readonly clock: Clock,
    private readonly maintenance: () => Maintenance | undefined,
    private readonly answered: () => void,
  ) {
    this.progressAt = clock.now();
  }

  get isHopeless(): boolean {
    return this.latest?.answers.some(({ isPermanent }) => isPermanent) === true;
  }

  /** The reason to wait, by the last answer on this ring. It asks again when that is due. */
  poll(view: RingView): string | undefined {
    const maintenance = this.maintenance();
    if (maintenance === undefined) return 'the maintenance service does not run';
    if (this.asked !== maintenance && this.clock.now() >= this.notBefore) this.ask(maintenance, view);
    if (this.latest?.view !== view) return 'the members have not answered yet';
    const texts = this.latest.answers.flatMap(({ service, obstacle, catchingUp = [] }) => {
      if (obstacle !== undefined) return `${service}: ${obstacle}`;
      return catchingUp.length > 0 ? `${view.names(catchingUp)} is catching up on ${service}` : [];
    });
    return [...new Set(texts)].join('; ') || undefined;
  }

  private ask(maintenance: Maintenance, view: RingView): void {
    this.asked = maintenance;
    maintenance.ask({ nodes: [], kind: 'stop' }, (answers) => {
      this.asked = undefined;
      this.notBefore = this.clock.now() + ASK_MS;
      this.latest = { view, answers };
      if (this.catchUps.running(answers, () => true, this.clock.now(), NO_NAMES) !== '')
        this.progressAt = this.clock.now();
      this.answered();
    });
  }
}
