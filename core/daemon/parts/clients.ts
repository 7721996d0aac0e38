import { resolve } from 'node:path';
import { NO_USER } from '../../base/grant.js';
import { describeObstacles } from '../../host/contract/departure.js';
import { mayConnect } from '../ipc/authorization.js';
import type { LibqbServer } from '../ipc/server.js';
import { logPage } from '../log/log-page.js';
import { NOT_MANAGED } from '../../client/protocol/management.js';
import type { HttpService } from '../monitoring/http/http-service.js';
import { NodeOverview, type OverviewDependencies } from '../monitoring/overview/node-overview.js';
import { searchLists } from '../monitoring/overview/plugin-lists.js';
import type { RateHistory } from '../monitoring/overview/rate-history.js';
import { identityOf } from '../../platform/directory-disk.js';
import { optionalNative } from '../../platform/native.js';
import { nodeClock } from '../../platform/node-clock.js';
import type { Overview } from '../../client/protocol/overview.js';
import { Refusal } from '../../client/protocol/refusals.js';
import { acceptLoss } from '../accept-loss.js';
import { ControlService, type ControlActions } from '../control-service.js';
import { currentIndices, type CurrentIndices } from '../durable-state.js';
import { openLibqbServer } from '../libqb-server.js';
import { LocalMachine } from '../machine/local-machine.js';
import { accessRules } from './access.js';
import { ipcKey, dependencies } from './dependencies.js';
import { definePart, type Part } from './part.js';
import { recorderPart } from './recorder.js';
import { pluginsPart, reloadPart } from './reload.js';

/** The libqb server. */
export const ipcPart = definePart(ipcKey, {
  uses: { options: dependencies.options },
  create: (daemon, { options }): Part & { readonly serveEarly: () => void } => {
    const { socketPath: path } = options;
    let server: LibqbServer | undefined;
    return {
      serveEarly: () => server?.serveEarly(),
      start: () => {
        const { node, config } = daemon;
        server = openLibqbServer({ node, rules: accessRules(daemon), config, log: daemon.loggerOf('IPC'), path });
      },
      stop: () => server?.close(),
    };
  },
});

/** Collects the status of all parts, and answers the requests of `chorale`. */
export const controlPart = definePart('control', {
  uses: {
    options: dependencies.options,
    shutdown: dependencies.shutdown,
    recorder: recorderPart,
    reloader: reloadPart,
    plugins: pluginsPart,
  },
  create: (
    daemon,
    { options, shutdown, recorder, reloader, plugins: { plugins } },
  ): Part & { overview(): NodeOverview } => {
    const { recent } = options;
    let overview: NodeOverview;
    return {
      overview: () => overview,
      extendOverview: (base) => {
        const active = daemon.parts.flatMap((part) => part.conditions?.() ?? []);
        return active.length === 0 ? base : { ...base, conditions: { active } };
      },
      attach: (node) => {
        const own = { node, machine: new LocalMachine(), config: () => daemon.config, now: () => nodeClock.now() };
        const extend = (base: Overview) => daemon.parts.reduce((all, part) => part.extendOverview?.(all) ?? all, base);
        overview = new NodeOverview({
          ...own,
          extend,
          logger: daemon.log,
          ...daemon.merged('status'),
        } as OverviewDependencies);
      },
      start: () => {
        const { node } = daemon;
        const actions: ControlActions = {
          status: () => node.status,
          overview: () => overview.now,
          dump: () => node.dump(),
          log: (after) => logPage(daemon.config.logging.blackbox ? recent : undefined, after),
          lists: async (query) => (await searchLists(node.host.services, query)).lists,
          reload: (force) => reloader.request(force),
          load: (specifier, typedIn) => plugins.load(specifier, typedIn),
          unload: (name, force) => plugins.unload(name, force),
          restart: (...request) => plugins.restart(...request),
          skip: (name, revision) => plugins.skip(name, revision),
          repair: (name, options) => plugins.repair(name, options),
          acceptLoss: (service, keep) =>
            new Promise((settle) =>
              recorder.command('acceptLoss', { service, keep }, () => settle(acceptLoss(node.host, service, keep))),
            ),
          acknowledge: async (name) => {
            const nodeId = daemon.config.nodes.find((one) => one.name === name)?.nodeId ?? (Number(name) || 0);
            const refusal = await new Promise<string | undefined>((settle) =>
              recorder.command('acknowledge', { nodeId }, () => settle(node.authority.acknowledge(nodeId))),
            );
            if (refusal !== undefined) throw new Error(`${name} is not waiting to be fenced: ${refusal}`);
            return `${name} counts as fenced`;
          },
          manage: () => Promise.reject(new Refusal('not-managed', NOT_MANAGED)),
          stateDirIdentity: () => identityOf(daemon.config.system.stateDir),
          durableState: async (waitMs) => {
            const indices = await new Promise<CurrentIndices>((settle) =>
              recorder.command('backup', null, () => settle(currentIndices(node.host, waitMs))),
            );
            const stateDir = resolve(daemon.config.system.stateDir);
            return { nodeId: node.nodeId, stateDir, identity: await identityOf(stateDir), ...indices };
          },
          leave: async (warns) => {
            // Delayed so that the response is sent before the sockets close.
            setTimeout(() => shutdown(0, 'requested'), 50);
            const text = `node ${node.nodeId} leaves the ring`;
            const hasPeers = daemon.config.satellite === undefined && node.members.length > 1;
            const obstacles =
              warns && hasPeers && describeObstacles(node.host.checkDeparture({ nodes: [node.nodeId], kind: 'stop' }));
            return obstacles ? `${text}\nthe other nodes cannot go on without it now: ${obstacles}` : text;
          },
          ...daemon.merged('control'),
        };
        const service = new ControlService(actions, daemon.log);
        node.hub.register(service);
      },
    };
  },
});

/** Metrics and the status page. Their code is loaded only if `system.http` is set. */
export const httpPart = definePart('http', {
  uses: { control: controlPart },
  create: (daemon, { control }): Part => {
    let service: HttpService | undefined;
    let rates: RateHistory | undefined;
    let listening: Promise<void> | undefined;
    return {
      start: async () => {
        const { node, log, config } = daemon;
        if (config.system.http === undefined) return;
        const { HttpService, RateHistory, httpAnswers } = await import('../monitoring/http/index.js');
        const overview = control.overview();
        rates = new RateHistory(node, new LocalMachine(), nodeClock);
        const metrics = daemon.parts.flatMap((part) => part.metrics ?? []);
        const quorumConfig = () => daemon.config.quorum;
        // The kernel does not tell the group of a TCP socket.
        const isOperator = (uid: number): boolean => mayConnect({ pid: 0, uid, gid: NO_USER }, accessRules(daemon));
        const answers = httpAnswers({ node, overview, rates, metrics, log, quorumConfig, isOperator });
        const mounts = daemon.parts.flatMap((part) => part.httpMount ?? []);
        service = new HttpService(config.system.http, answers, optionalNative(), log, mounts);
        listening = service.start();
      },
      ready: () => listening,
      extendOverview: (overview) => (service?.failure ? { ...overview, httpFailure: service.failure } : overview),
      stop: () => {
        rates?.stop();
        service?.close();
      },
    };
  },
});
