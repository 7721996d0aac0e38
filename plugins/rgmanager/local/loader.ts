import {
  CLUSTER_DOCUMENT_KEY,
  CLUSTER_LINES_KEY,
  turnsOf,
  type ClusterElement,
  type ConfigurationView,
  type PluginContext,
  type Steps,
  type Timer,
  type TurnQueue,
} from 'chorale/sdk/engine';
import { problemText, type RmConfiguration } from '../configuration/types.js';
import type { ManagerUses } from '../uses.js';
import { withinLimits } from './configurations.js';

/** The document itself is not followed: a change of only a password would be missing in a replay. */
const RELOADING = 'config.totemconfig_reload_in_progress';
const MAX_REFUSAL_LENGTH = 1000;

type Keys = Pick<ConfigurationView, 'get' | 'keys'>;

/** Reads the `<rm>` section of the configuration that has these keys, and checks it against this node's agents. */
export type Load = (keys: Keys, done: (root: ClusterElement, configuration: RmConfiguration) => void) => void;

/** Reads this node's configuration after each reload, and refuses a reload whose `<rm>` section is invalid here. */
export class Loader {
  private readonly reload: Timer;
  private readonly queue: TurnQueue;
  private loads = 0;
  private endChecks: (() => void) | undefined;
  private readonly checking = new Set<() => void>();

  constructor(
    context: PluginContext,
    private readonly uses: Pick<ManagerUses, 'configuration' | 'nodeControl'>,
    private readonly source: Load,
    loaded: Parameters<Load>[1],
  ) {
    this.queue = turnsOf(context).queue();
    this.reload = context.clock.timer(() => {
      const number = ++this.loads;
      this.load(this.keys, (root, configuration) => number === this.loads && loaded(root, configuration));
    });
  }

  private readonly load: Load = (keys, done) =>
    this.source(keys, (root, read) => this.queue.add(finishLoad(root, read, done)));

  /** Reads another document as this node would. */
  loadDocument(document: string, done: Parameters<Load>[1]): void {
    const { keys } = this;
    const get = (key: string): ReturnType<Keys['get']> => (key === CLUSTER_LINES_KEY ? undefined : keys.get(key));
    this.load({ get: (key) => (key === CLUSTER_DOCUMENT_KEY ? document : get(key)), keys: () => [] }, done);
  }

  start(): void {
    const { keys, reload } = this;
    // A reload that loads this service creates it before the new keys are in place.
    reload.start(0);
    keys.follow(RELOADING, () => keys.get(RELOADING) === 0 && reload.start(0));
    this.endChecks = this.uses.nodeControl()?.checkConfigurations?.((next, done) => {
      this.checking.add(done);
      this.load(next, (_root, { errors }) => {
        const refusal = `<rm> is invalid: ${errors.map(problemText).join('; ')}`.slice(0, MAX_REFUSAL_LENGTH);
        if (this.checking.delete(done)) done(errors.length > 0 ? refusal : undefined);
      });
    });
  }

  stop(): void {
    this.endChecks?.();
    for (const done of this.checking) done();
    this.checking.clear();
  }

  private get keys(): ConfigurationView {
    return this.uses.configuration;
  }
}

/** Reading, measuring and using a configuration each go through all services. */
function* finishLoad(root: ClusterElement, read: RmConfiguration, done: Parameters<Load>[1]): Steps {
  yield;
  const configuration = withinLimits(root, read);
  yield;
  done(root, configuration);
}
