import { statSync } from 'node:fs';
import type { Disk } from '../base/disk.js';
import type { Logger } from '../base/logger.js';
import { CsErrorCode, messageOf } from '../base/errors.js';
import { loadConfig, loadEncryption } from '../config/load.js';
import type { Encryption } from '../config/encryption.js';
import { rulesOf } from '../config/satellite-keys.js';
import type { ClusterConfig } from '../config/model.js';
import type { NodeOptions } from '../node/node-options.js';
import { reloadConfig } from '../config/reload.js';
import { FileDisk } from '../platform/file-disk.js';
import { nodeClock } from '../platform/node-clock.js';
import { processStopwatch } from '../platform/stopwatch.js';
import { sodiumCipher } from '../platform/sodium-cipher.js';
import { NodeEntropy } from '../platform/node-entropy.js';
import { ExitCode, StartError } from '../host/errors.js';
import { ChoraleNode } from '../node/node.js';
import { WriteBehindStore } from '../host/write-behind-store.js';
import type { NodeBindings } from '../node/node.js';
import type { FlightRecorder } from '../recorder/flight-recorder.js';
import { RecordedNode } from '../recorder/recorded-node.js';
import { ControlService } from './control-service.js';
import type { ControlActions } from './control-service.js';
import type { LibqbServer } from '../ipc/server.js';
import { socketPath } from '../protocol/socket-path.js';
import { tryLogFiles } from '../log/logging.js';
import type { Logging } from '../log/logging.js';
import type { RecentLines } from '../log/recent-lines.js';
import { FrameMemory } from '../net/frame-memory.js';
import { IdleTransport } from '../net/idle-transport.js';
import { loadNative } from '../platform/native.js';
import type { SuspectSender } from '../platform/native.js';
import { slotBytesFor } from '../net/options.js';
import type { Transport } from '../net/transport.js';
import { TcpFailureDetector } from '../net/failure-detector/tcp-failure-detector.js';
import { Icmap } from '../services/cmap/index.js';
import type { CfgEngine, KeyId, ReloadProgress } from '../services/cfg/index.js';
import { EventPorts } from './capabilities/event-ports.js';
import { daemonCapabilities } from './capabilities/index.js';
import { CoreServices } from './core-services.js';
import type { CoreSurroundings } from './core-services.js';
import { stateLines } from './process/state-dump.js';
import { openFlightRecorder, withoutKey } from './flight-recorder.js';
import type { HttpService } from '../monitoring/http/http-service.js';
import type { DaemonCommands } from './flight-recorder.js';
import { checkClientSockets, openLibqbServer } from './libqb-server.js';
import type { KnetDriver } from './knet/knet-driver.js';
import { LeaseThread } from './leases/lease-thread.js';
import { LocalMachine } from './machine/local-machine.js';
import { LocalPower } from './machine/local-power.js';
import { MachineStore } from './machine/machine-store.js';
import { ZeroCopyFiles } from './machine/zero-copy-files.js';
import { NodePlugins, importServices } from './node-plugins.js';
import { KeyRing } from './encryption/key-ring.js';
import { PacketWatch } from './encryption/packet-watch.js';
import { ProcessHelper } from './process-helper/helper.js';
import { NodeOverview } from '../monitoring/overview/node-overview.js';
import { FlightData } from '../monitoring/overview/flight-data.js';
import { logPage } from '../log/log-page.js';
import { nodeOptionsOf, ringParametersOf, witnessOptionsOf } from './node-options.js';
import { openNodeTransport, readKeys } from './node-transport.js';
import type { NodeTransport, TransportExtras } from './node-transport.js';
import { usable } from './satellites/outside.js';
import { ServerThread } from './satellites/server-thread.js';
import { Strangers } from './strangers/strangers.js';
import { tuningLimitsOf } from './tuning-limits.js';

/** Longest wait at the end for what the disk has not taken yet. */
const LAST_WRITES_MS = 1000;

const OPEN_RING =
  'The ring is not encrypted: who reaches its network can read and forge messages. "secauth: on" with "transport: knet", and a key ' +
  'on every node ("chorale keygen"), close it';

/** How a daemon ended: its exit code, and why if it was not asked to. */
export interface DaemonEnd {
  readonly exitCode: number;
  readonly reason?: string;
}

/** A running daemon: a node on real sockets, files and time, and the socket its clients use. */
export interface Daemon {
  readonly node: ChoraleNode;
  /** What clients name it by. */
  readonly socketPath: string;
  /** The configuration in use. */
  readonly config: ClusterConfig;
  /** Reads the configuration file again and applies it; resolves to a line for the person, rejects if it has errors. */
  reload(): Promise<string>;
  /** Leaves the ring politely and closes everything. A second call waits for the first. */
  leave(): Promise<void>;
  /** Resolves when the daemon has ended, for whatever reason. */
  readonly ended: Promise<DaemonEnd>;
}

export interface DaemonOptions {
  readonly config: ClusterConfig;
  readonly logging: Logging;
  /** The log's last lines, for `chorale blackbox`. */
  readonly recent?: RecentLines;
  /** Of its own socket; missing: the usual one of the configuration's instance. */
  readonly socketPath?: string;
  /** Reads the configuration again for a reload; missing: the file of `config`. */
  readonly readConfig?: () => Promise<ClusterConfig>;
  /** Missing: the usual. */
  readonly transport?: TransportExtras;
  /** Missing: the state directory. */
  readonly disk?: Disk;
  /** Called when clients have been woken whose answers the token stays for: those of this process have no other chance. */
  readonly clientsWoken?: readonly (() => void)[];
}

/**
 * Puts a daemon together from its configuration and starts it. Rejects with a StartError that has the exit code;
 * nothing is left running then.
 */
export async function createDaemonNode(options: DaemonOptions): Promise<Daemon> {
  const { config } = options;
  checkStateDirectory(config.system.stateDir);
  const configured = await importServices(config, config.services);
  // Nothing arrives before the node has started.
  const extras = {
    ...options.transport,
    beforeFrames: () => daemon.serveClientsEarly(),
    onSuspects: (suspects: readonly SuspectSender[]) => daemon.packets.poll(suspects),
  };
  const opened = await openNodeTransport(config, extras, options.logging.loggerOf);
  const { transport } = opened;
  const recorder = openFlightRecorder(
    config,
    opened.keys.wanted,
    optionsOf(config, transport),
    transport.frames,
    options.logging.loggerOf('MAIN'),
  );
  const daemon: RunningDaemon = new RunningDaemon(options, opened, configured, recorder);
  await daemon.start();
  return daemon;
}

/**
 * Goes as far as a start can without touching anything outside this process but, for a moment, the node's ports: plugins,
 * services, sockets. Resolves to the errors that the start would end with.
 * @param portsAreFree false: a daemon has them, which may be this one
 */
export async function tryDaemonNode(options: DaemonOptions, portsAreFree: boolean): Promise<StartError[]> {
  const { config } = options;
  const errors: StartError[] = [];
  const attempt = async (step: () => Promise<unknown>): Promise<void> => {
    try {
      await step();
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      errors.push(error);
    }
  };
  const { loggerOf } = options.logging;
  // Without its key the node still shows what else is wrong.
  let keys = new KeyRing(loggerOf('KNET'));
  await attempt(async () => {
    keys = readKeys(config, loggerOf('KNET'));
  });
  await attempt(async () => {
    const configured = await importServices(config, config.services);
    const transport = new IdleTransport(FrameMemory.create(slotBytesFor(config.totem.netMtu), 64, 1));
    const { node, socketPath } = new RunningDaemon(options, { transport, keys }, configured, undefined);
    const services = node.hub.serviceNames;
    node.crash();
    if (portsAreFree) checkClientSockets(services, socketPath);
  });
  if (portsAreFree) {
    const small = { slots: 64, largeSlots: 1, bindAttempts: 1 };
    await attempt(async () => (await openNodeTransport(config, small, loggerOf, keys)).transport.close());
  }
  return errors;
}

class RunningDaemon implements Daemon {
  readonly node: ChoraleNode;
  readonly socketPath: string;
  readonly ended: Promise<DaemonEnd>;
  readonly packets: PacketWatch;
  config: ClusterConfig;
  private readonly log: Logger;
  private readonly map = new Icmap();
  private readonly core: CoreServices;
  private readonly clientsWoken: ReadonlySet<() => void>;
  private readonly overview: NodeOverview;
  private readonly flightData: FlightData;
  /** How the last reload came out, for a person. */
  private reloadOutcome = '';
  private reading: Promise<void> = Promise.resolve();
  private readonly plugins: NodePlugins;
  private readonly keys: KeyRing;
  private readonly knet: KnetDriver | undefined;
  private readonly witness: TcpFailureDetector;
  private readonly leases: LeaseThread;
  private readonly satellites: ServerThread | undefined;
  private readonly strangers = new Strangers(() => this.strangerMet());
  private readonly store: WriteBehindStore;
  private libqb: LibqbServer | undefined;
  private http: HttpService | undefined;
  private leaving: Promise<void> | undefined;
  private end!: (end: DaemonEnd) => void;

  constructor(
    private readonly options: DaemonOptions,
    { transport, keys, knet }: NodeTransport,
    configured: Awaited<ReturnType<typeof importServices>>,
    private readonly recorder: FlightRecorder | undefined,
  ) {
    const { config, logging } = options;
    this.config = config;
    this.keys = keys;
    this.knet = knet;
    this.clientsWoken = new Set(options.clientsWoken);
    this.log = logging.loggerOf('MAIN');
    this.plugins = new NodePlugins(
      configured.map(({ plugin }) => plugin),
      { config: () => this.config, node: () => this.node, tell: (name, data, does) => this.tell(name, data, does) },
    );
    this.socketPath = options.socketPath ?? socketPath(config.system.runName);
    this.ended = new Promise((resolve) => {
      this.end = resolve;
    });
    this.store = new WriteBehindStore(options.disk ?? new FileDisk(config.system.stateDir), nodeClock, this.log);
    this.witness = new TcpFailureDetector(witnessOptionsOf(config), logging.loggerOf('MAIN'));
    const leaseNetwork = () => ({ ...witnessOptionsOf(this.config, this.strangers.met), keys: keys.leaseKeys });
    this.leases = new LeaseThread(config.localNode.nodeId, leaseNetwork, logging.loggerOf('TOTEM'));
    keys.keysChanged = () => this.leases.reconfigure();
    this.core = new CoreServices({
      ...this.surroundings,
      others: configured.map(({ request }) => request.plugin.service),
    });
    const ports = new EventPorts((event, happen) => this.tell('outside', event, happen));
    const { satellites, localNode } = config;
    this.satellites =
      satellites &&
      usable(() => new ServerThread(localNode.nodeId, satellites, ports, loadNative(), logging.loggerOf('MAIN')));
    const bindings: NodeBindings = {
      transport: this.strangers.on(transport, config),
      clock: nodeClock,
      entropy: new NodeEntropy(),
      store: new MachineStore(this.store, new LocalMachine(), knet?.transport, config.file),
      loggerOf: logging.loggerOf,
      options: optionsOf(config, transport),
      plugins: [...this.core.requests, ...configured.map((service) => service.request)],
      capabilities: daemonCapabilities(
        this.map,
        new LocalPower(this.log),
        ports,
        new ProcessHelper(this.socketPath, loadNative(), this.leases),
        this.satellites,
      ),
      answers: {
        expected: () => this.libqb?.recent.expected() === true,
        wake: () => {
          this.libqb!.recent.wake();
          for (const listener of this.clientsWoken) listener();
        },
        within: (ms) => this.libqb!.recent.within(ms),
      },
      stopwatch: processStopwatch,
      leases: this.leases,
      ...(config.satellite === undefined && { witness: this.witness }),
    };
    this.node = recorder === undefined ? new ChoraleNode(bindings) : new RecordedNode(bindings, recorder);
    this.core.attach(this.node);
    options.recent?.follow(this.node);
    this.node.onSynchronized(() => this.plugins.synchronized());
    this.overview = new NodeOverview({
      node: this.node,
      machine: new LocalMachine(),
      config: () => this.config,
      peers: () => this.strangers.beside(this.config),
      log: () => logging.counters,
      storeFailure: () => this.store.failure,
      sealing: () => keys.name,
      keys: () => ({
        sending: keys.sending,
        wanted: keys.wanted,
        accepted: keys.accepted,
        stalledBy: this.cfg?.keyRotation.stalledBy ?? [],
      }),
      rejected: () => this.packets.rejected.view,
      links: () => knet?.transport.status,
      onLinkChange: (listener) => knet?.transport.links.onChange(listener),
      witness: this.witness,
      now: () => nodeClock.now(),
    });
    const lines = () => (this.config.logging.blackbox ? (this.options.recent?.after(0) ?? []) : []);
    this.flightData = new FlightData(options.config.system.stateDir, lines, this.log);
    this.packets = new PacketWatch({
      keys,
      totem: () => this.config.totem,
      readEncryption: () => this.readEncryption(),
      keysSeen: (seen) => this.keysSeen(seen),
      now: () => nodeClock.now(),
      log: logging.loggerOf('KNET'),
    });
  }

  async start(): Promise<void> {
    this.node.hub.register(new ControlService(this.commands));
    try {
      const log = this.options.logging.loggerOf('IPC');
      this.libqb = openLibqbServer({
        node: this.node,
        map: this.map,
        config: this.config,
        log,
        path: this.socketPath,
      });
      this.node.start();
      if (this.config.totem.keySource === undefined && this.config.satellite === undefined)
        this.log.log('notice', OPEN_RING);
      await this.serveHttp();
    } catch (error) {
      this.node.crash();
      this.libqb?.close();
      this.recorder?.close();
      if (error instanceof StartError) throw error;
      throw new StartError(ExitCode.SERVICE_ENGINE, messageOf(error), { cause: error });
    }
  }

  /** Its code is loaded where it is wanted. */
  private async serveHttp(): Promise<void> {
    const { http } = this.config.system;
    if (http === undefined) return;
    const { HttpService, httpAnswers } = await import('../monitoring/http/index.js');
    const { node, overview, log } = this;
    const answers = httpAnswers({ node, overview, log, quorumConfig: () => this.config.quorum });
    this.http = new HttpService(http, answers, loadNative(), log);
    this.http.start();
  }

  serveClientsEarly(): void {
    this.libqb?.recent.gather();
    this.libqb?.recent.serve();
  }

  leave(): Promise<void> {
    this.leaving ??= this.node.leave().then(() => this.finish({ exitCode: 0 }));
    return this.leaving;
  }

  /** By the cfg service, so that votequorum and clients that follow `config.*` keys notice. */
  reload(): Promise<string> {
    return new Promise((resolve, reject) => {
      const cfg = this.cfg!;
      // Reloads wait for each other in the service; this is called at the end of the one it asked for.
      const done = (error: number, problem = this.reloadOutcome): void =>
        error === CsErrorCode.OK ? resolve(this.reloadOutcome) : reject(new Error(problem));
      this.tell('reloadHere', null, () => cfg.reloadHere(done));
    });
  }

  /** Missing once the node has left. */
  private get cfg(): CfgEngine | undefined {
    return this.node.host.service('cfg')?.engine as CfgEngine | undefined;
  }

  private keysSeen(seen: readonly KeyId[]): void {
    const { cfg } = this;
    if (cfg !== undefined) this.tell('keysSeen', { wanted: this.keys.wanted, seen }, () => cfg.keyRotation.seen(seen));
  }

  /** What the file says, for a service; one after the other. */
  private async readNext(): Promise<DaemonCommands['nextRead']> {
    let config: ClusterConfig | undefined;
    try {
      config = await this.readConfiguration();
      const result = reloadConfig(this.config, config);
      await this.plugins.changesFor(result.config);
      await tryLogFiles(result.config.logging, this.config.logging);
      return { config };
    } catch (error) {
      return { ...(config && { config }), problem: messageOf(error) };
    }
  }

  private readEncryption(): Promise<Encryption> {
    return loadEncryption(this.config.file, this.config.totem.transport);
  }

  private async readConfiguration(): Promise<ClusterConfig> {
    const { readConfig } = this.options;
    return readConfig ? readConfig() : (await loadConfig(this.config.file)).config;
  }

  private async reloadFor(progress: ReloadProgress, read?: ClusterConfig): Promise<void> {
    const finished = (error: number, problem?: string): void =>
      this.tell('reloadFinished', { error, ...(problem !== undefined && { problem }) }, () =>
        progress.finished(error, problem),
      );
    try {
      const steps = {
        keyLoaded: () => this.tell('reloadKey', { wanted: this.keys.wanted }, () => progress.keyLoaded()),
        parsed: () => this.tell('reloadParsed', null, () => progress.parsed()),
      };
      const text = await this.applyConfiguration(steps, read);
      this.log.log('notice', text);
      this.reloadOutcome = text;
      finished(CsErrorCode.OK);
    } catch (error) {
      const text = `the configuration in use stays: ${messageOf(error)}`;
      this.log.log('error', text);
      this.reloadOutcome = text;
      finished(CsErrorCode.ERR_INVALID_PARAM, text);
    }
  }

  private async applyConfiguration(
    { keyLoaded, parsed }: Omit<ReloadProgress, 'finished'>,
    read: ClusterConfig | undefined,
  ): Promise<string> {
    const { logging } = this.options;
    // Before anything that may take its time: the other nodes change their keys now.
    this.keys.load(await this.readEncryption());
    keyLoaded();
    const next = read ?? (await this.readConfiguration());
    const { config, changes, notApplied } = reloadConfig(this.config, next);
    // Everything that can be refused is asked for before the first change.
    const services = await this.plugins.changesFor(config);
    await tryLogFiles(config.logging, this.config.logging);
    const sockets = await this.knet?.prepare(config);
    const rules = this.satellites && config.satellites && rulesOf(sodiumCipher, config.satellites);
    parsed();
    logging.reconfigure(config.logging);
    try {
      this.plugins.apply(services);
    } catch (error) {
      logging.reconfigure(this.config.logging);
      for (const socket of sockets?.values() ?? []) socket.close();
      throw error;
    }
    this.knet?.reconfigure(config, sockets);
    this.witness.configure(witnessOptionsOf(config, this.strangers.met));
    this.tell('reloadConfig', { config: withoutKey(config) }, () => {
      this.config = config;
      this.core.reconfigured(config);
    });
    this.reconfigureRing();
    if (rules !== undefined) this.satellites?.setRules(rules);
    for (const line of notApplied) this.log.log('warning', line);
    const waiting = notApplied.length > 0 ? `; ${notApplied.length} wait for a restart of the node (see the log)` : '';
    return `configuration reloaded from ${config.file}: ${changes.length} keys changed${waiting}`;
  }

  private strangerMet(): void {
    this.witness.configure(witnessOptionsOf(this.config, this.strangers.met));
    this.reconfigureRing();
  }

  /** The ring goes over to the nodes and tunables that hold now. */
  private reconfigureRing(): void {
    this.leases.reconfigure();
    this.node.reconfigure(this.strangers.beside(this.config), ringParametersOf(this.config.totem));
  }

  /** What the services of Chorale itself reach of the daemon. */
  private get surroundings(): Omit<CoreSurroundings, 'others'> {
    const zeroCopy = new ZeroCopyFiles(loadNative());
    return {
      clock: this.recorder?.clock ?? nodeClock,
      map: this.map,
      log: this.log,
      // What clients write into their buffers is in no recording.
      zeroCopy:
        this.recorder === undefined
          ? zeroCopy
          : { remove: (file) => zeroCopy.remove(file), tidy: () => zeroCopy.tidy() },
      config: () => this.config,
      isMember: (nodeId) => this.node.members.includes(nodeId),
      isInterfaceUp: () => this.node.interfaceUp,
      effects: {
        shutdown: (exitCode, reason) => {
          this.outside(() => this.shutdown(exitCode, reason));
        },
        reload: (progress, next?: ClusterConfig) => void this.reloadFor(progress, next),
        readNext: (done) => {
          this.reading = this.reading
            .then(() => this.readNext())
            .then((said) =>
              this.tell('nextRead', { ...said, ...(said.config && { config: withoutKey(said.config) }) }, () =>
                done(said.config, said.problem),
              ),
            );
        },
        keys: this.keys,
        reopenLogs: () => {
          this.options.logging.reopen();
          return CsErrorCode.OK;
        },
        dumpState: () => {
          for (const line of stateLines(this.node.dump())) this.log.log('notice', line);
          // corosync-blackbox asks for this first, and reads the file as soon as it has asked for the flight data.
          this.flightData.keep();
        },
        dumpFlightData: () => {
          this.tellOfFlightRecorder();
          this.flightData.keep();
        },
        reform: () => this.outside(() => this.node.reform()),
        retune: (config) => {
          this.config = config;
          this.knet?.reconfigure(config);
          this.outside(() => this.reconfigureRing());
        },
      },
    };
  }

  private tellOfFlightRecorder(): void {
    const { flightRecorder } = this.config.system;
    const where = flightRecorder === undefined ? 'off: name a file in system.flight_recorder' : flightRecorder.file;
    this.log.log('notice', `flight data was asked for; the flight recorder is ${where}`);
  }

  /** What a service has the daemon do to the node: the flight recorder, if there is one, has to know. */
  private outside(does: () => void): void {
    if (this.recorder === undefined) does();
    else this.recorder.out(does);
  }

  /** A service ends the daemon: in good order, or at once for a node that others want gone. */
  private shutdown(exitCode: number, reason: string): void {
    if (exitCode === 0) {
      void this.leave();
      return;
    }
    this.node.crash();
    void this.finish({ exitCode, reason });
  }

  /** What `chorale` can ask for over the socket. */
  private readonly commands: ControlActions = {
    status: () => this.node.status,
    overview: () => this.overview.now,
    dump: () => this.node.dump(),
    log: (after) => logPage(this.config.logging.blackbox ? this.options.recent : undefined, after),
    reload: () => this.reload(),
    load: (specifier, typedIn) => this.plugins.load(specifier, typedIn),
    unload: async (service) => this.plugins.unload(service),
    restart: (service, fresh) => this.plugins.restart(service, fresh),
    leave: async () => {
      // The answer goes out before the sockets close.
      setTimeout(() => void this.leave(), 50);
      return `node ${this.node.nodeId} leaves the ring`;
    },
  };

  /** What is done to the node besides its own methods: the flight recorder, if there is one, has to know. */
  private tell<Name extends keyof DaemonCommands>(name: Name, data: DaemonCommands[Name], does: () => void): void {
    if (this.recorder === undefined) does();
    else this.recorder.command(name, data, does);
  }

  private async finish(end: DaemonEnd): Promise<void> {
    this.libqb?.close();
    this.http?.close();
    this.recorder?.close();
    await this.store.flush(LAST_WRITES_MS);
    this.store.close();
    this.end(end);
  }
}

function checkStateDirectory(path: string): void {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) {
    throw new StartError(
      ExitCode.STATE_DIRECTORY,
      `the state directory ${path} does not exist: make it, or set system.state_dir to one that does.`,
    );
  }
}

/** What the node runs with, and what a recording of it says. */
function optionsOf(config: ClusterConfig, transport: Transport): NodeOptions {
  return { ...nodeOptionsOf(config, transport.packetMost), tuning: tuningLimitsOf(config, transport) };
}
