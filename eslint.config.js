import { readdirSync } from 'node:fs';
import { builtinModules } from 'node:module';
import tseslint from 'typescript-eslint';
import { allowedImports } from './packaging/lint/imports.js';

const foldersOf = (path) =>
  readdirSync(new URL(path, import.meta.url), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);

// The levels of ARCHITECTURE.md. Each folder of core/ may import itself and the folders listed for it.

const foundations = {
  base: [],
  platform: ['base'],
  protocol: ['base', 'platform'],
  client: ['base', 'platform', 'protocol'],
};

const ringAndHost = {
  net: ['base', 'platform'],
  knet: ['base', 'net'],
  totem: ['base', 'net'],
  sync: ['base'],
  'migrations/nodes': ['base'],
  // The host depends on the ring contract in base, never on an implementation of it.
  host: ['base', 'sync', 'protocol', 'migrations/nodes'],
  node: ['base', 'net', 'totem', 'host', 'protocol', 'sync'],
  recorder: ['base', 'migrations', 'net', 'totem', 'host', 'node', 'protocol'],
  ipc: ['base', 'platform', 'protocol', 'host'],
};

const buildingBlocks = {
  replication: ['base', 'sync', 'host', 'protocol', 'migrations'],
  supervision: ['base'],
  services: ['base', 'sync', 'host', 'protocol', 'replication'],
};

const level1 = Object.keys(foundations);
const upToLevel2 = [...level1, ...Object.keys(ringAndHost)];

const processParts = {
  state: ['base', 'platform', 'replication', 'migrations'],
  // Services validate their own configuration sections.
  config: ['base', 'platform', 'services', 'migrations/files/state-location.ts'],
  log: ['base', 'platform', 'config', 'protocol'],
  monitoring: ['base', 'platform', 'protocol', 'net', 'knet', 'host', 'node', 'services', 'config', 'log'],
  daemon: [...upToLevel2, 'services', 'config', 'log', 'monitoring', 'state', 'migrations'],
  command: level1,
};

const upToLevel4 = [...upToLevel2, ...Object.keys({ ...buildingBlocks, ...processParts }), 'migrations'];

/** Level 5. Each feature, and what its engine may import of other features. */
const features = {
  satellites: ['migrations/nodes'],
  rings: ['migrations/nodes'],
  coordination: ['rings/wide'],
  management: [],
  'cluster-map': ['coordination/engine', 'coordination/protocol', 'migrations'],
};

/** The folders of a feature that are not its engine. */
const FEATURE_EDGES = ['protocol', 'client', 'daemon', 'cli'];
const enginesOf = (name) =>
  foldersOf(`core/${name}`).flatMap((folder) => (FEATURE_EDGES.includes(folder) ? [] : `${name}/${folder}`));
const ofAllFeatures = (folder) => Object.keys(features).map((name) => `${name}/${folder}`);
const featureEngines = Object.keys(features).flatMap(enginesOf);

function featureLayers([name, ofOthers]) {
  const [protocol, client, daemon, cli] = FEATURE_EDGES.map((folder) => `${name}/${folder}`);
  const engines = enginesOf(name);
  const belowEngines = ['base', 'protocol', 'sync', 'host', ...Object.keys(buildingBlocks), protocol, ...ofOthers];
  // A gateway runs a second node.
  const ringOf = (engine) => (engine === 'rings/backbone' ? ['net', 'knet', 'totem', 'node'] : []);
  return [
    [protocol, level1],
    [client, [...level1, protocol]],
    ...engines.map((engine) => [engine, [...belowEngines, 'migrations', ...ringOf(engine), ...engines]]),
    [daemon, [...upToLevel4, protocol, ...engines]],
    // "chorale init" and "join" write a node's files before it has a daemon.
    [
      cli,
      [...level1, 'command', 'log/line.ts', protocol, client, ...(name === 'management' ? ['config', 'state'] : [])],
    ],
  ];
}

const cli = [
  ...level1,
  ...['host', 'recorder', 'replication', 'state', 'config', 'log', 'command', 'journal', 'doctor', 'notify', 'cli'],
  'migrations/files/state-location.ts',
];

/** Levels 6 and 7, and the exceptions. A later entry replaces that of its folder. */
const programs = {
  // A migration knows the stored forms of the code that calls it.
  migrations: ['base', 'protocol', 'replication', ...featureEngines, ...ofAllFeatures('protocol')],
  roles: [...upToLevel4, ...ofAllFeatures('daemon')],
  journal: [...level1, 'recorder', 'log', 'roles/replay'],
  doctor: [...level1, 'net', 'knet', 'config', 'daemon', 'roles'],
  notify: [...level1, 'log'],
  sim: [...upToLevel2, 'replication', 'services', ...featureEngines, 'coordination/client', 'coordination/protocol'],
  sdk: [
    ...level1,
    'migrations',
    'sync',
    'host',
    'node',
    'replication',
    'supervision',
    'services',
    'config',
    'command',
    'cli',
  ],
  'sdk/index.ts': [...level1, 'host', 'node', 'sdk', 'coordination/defined', 'coordination/protocol'],
  cli,
  'cli/commands/families.ts': [...cli, ...ofAllFeatures('cli')],
  // The commands of plugins push their edits of corosync.conf through it.
  'cli/commands/edit-cluster-file.ts': [...cli, 'management/cli'],
  // `chorale/ipc` has the client as well as the server.
  'ipc/standalone': [...level1, 'host', 'ipc'],
  'cli/demo': [...cli, 'ipc', ...ofAllFeatures('cli'), ...ofAllFeatures('client')],
  // The import of the cluster map's old file needs the ring and the durable map.
  ...Object.fromEntries(
    ['file', 'import'].map((part) => [
      `migrations/files/cluster-map-${part}.ts`,
      ['base', 'protocol', 'host', 'coordination/engine', 'coordination/protocol', 'migrations'],
    ]),
  ),
  'migrations/files/state-location.ts': ['base', 'platform'],
  'migrations/files/state-move.ts': ['base', 'platform', 'state/lock.ts', 'migrations'],
  // The HTTP routes check their input as the client library does.
  'coordination/daemon/http': [...upToLevel4, 'coordination/protocol', 'coordination/client'],
  // A test gets the bundle that the command deploys.
  'sim/service-code.ts': [...level1, 'host', 'coordination/defined', 'coordination/cli'],
  // These nodes are built from the daemon's parts.
  'sim/configured': [...upToLevel4, ...featureEngines, ...ofAllFeatures('daemon'), 'roles', 'sim'],
  // It takes only the types of the directives' names.
  'services/votequorum': [...buildingBlocks.services, 'services', 'config/directives'],
  // These files start or replay the daemon.
  'cli/choraled.ts': ['daemon'],
  'cli/chorale.ts': ['cli', 'daemon'],
  'cli/commands/dev.ts': [...cli, 'coordination/cli'],
  'cli/commands/dev-service.ts': [...cli, 'coordination/cli', 'coordination/daemon'],
  'cli/commands/replay.ts': [...cli, 'roles/replay'],
  'daemon/loader/entries.ts': ['roles'],
};

const layers = [
  ...Object.entries({ ...foundations, ...ringAndHost, ...buildingBlocks, ...processParts }),
  ...Object.entries(features).flatMap(featureLayers),
  ...Object.entries(programs),
];

/** These layers get clock, entropy, store, log and transport by injection, so that the simulator can run them. */
const pureLayers = ['base', 'knet', 'totem', 'sync', ...Object.keys(buildingBlocks), ...featureEngines];

const impureGlobals = [
  'process',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'performance',
  'Buffer',
  'fetch',
  'console',
].map((name) => ({ name, message: 'This code is pure: inject it (Clock, Entropy, Store, Logger, Transport).' }));

const pure = {
  'no-restricted-imports': [
    'error',
    {
      patterns: [
        {
          regex: `^(node:|winston|inversify|(${builtinModules.join('|')})$)`,
          message: 'This code is pure: no I/O, no framework.',
        },
      ],
    },
  ],
  'no-restricted-globals': ['error', ...impureGlobals],
  'no-restricted-properties': [
    'error',
    { object: 'Date', property: 'now', message: 'Use the injected Clock.' },
    { object: 'Math', property: 'random', message: 'Use the injected Entropy.' },
  ],
};

/** The files of a plugin that run in an application or a command, not in its engine. */
const pluginClientsAndCommands = [
  'plugins/*/client.ts',
  'plugins/**/cli/**',
  'plugins/amf/component.ts',
  'plugins/cman/qdisk/{program,layout-block}.ts',
];

/** The files of core/ that may name AMF, cman, the quorum disk, the fence service or rgmanager, by reason. */
const mayNamePlugins = [
  // The daemon itself takes `chorale fence ack`.
  'core/base/pair-caveat.ts',
  'core/replication/durable/election.ts',
  // Some convert the files of the bundled plugins.
  'core/migrations/files/**',
  // The demo configures an application, as an operator would.
  'core/cli/demo/application.ts',
  // The one list of bundled plugins and service ids.
  'core/base/service-table.ts',
  // cluster.conf has a <cman> element, and the daemon reads it before any plugin is loaded.
  'core/config/{cluster-conf,convert}/**',
  // The files of openais and Corosync 1 switch AMF and cman on with their own directives, and the suite's LDAP schema names cman.
  'core/config/{openais/**,ldap/assigned-numbers.ts}',
  // `quorum.provider: quorum_cman` is Corosync's directive. It selects that plugin, and is a released JSON value.
  'core/config/{directives/other,model,quorum}.ts',
  'core/cli/commands/quorum/status.ts',
  // The `fencing` section of corosync.conf is translated before any plugin is loaded, and warns if its service is missing.
  'core/config/fencing.ts',
  // cman_tool starts the daemon, and passes its settings and a status pipe in CMAN_* environment variables.
  'core/config/{resolve,sources/join,sources/default}.ts',
  'core/daemon/process/{options,start-report}.ts',
];

/** "Fence" alone is no plugin's name: `Fencing` is a contract of the SDK, and locks have fencing tokens. */
const PLUGIN_NAMES = /(?<![a-zA-Z])amf|Amf|AMF|[cC]man|CMAN|[qQ]disk|[rR]gmanager|RGMANAGER|chorale[/ ]fence/g;

/** Checks the whole text: an import, a string, an identifier and a comment each tie core to a plugin. */
const noPluginNames = {
  create: (context) => ({
    Program() {
      for (const found of context.sourceCode.text.matchAll(PLUGIN_NAMES)) {
        context.report({
          loc: context.sourceCode.getLocFromIndex(found.index),
          message: `core/ must not name a plugin ("${found[0]}"): use the commands and monitoring of its manifest.`,
        });
      }
    },
  }),
};

/** The files that may call `process.exit` or wait for a child's `exit`, by reason. */
const mayExitAtOnce = [
  'core/platform/{child,process}-end.ts',
  // They have flushed their output, with a time limit.
  'core/cli/choraled.ts',
  // The pipe is closed, the user insists, or the parser of the command line must not return.
  'core/cli/main.ts',
  'spec-tests/sim/harness/command/main.ts',
  // Threads, whose messages arrive anyway.
  'core/{daemon/leases/main,roles/embedded-main}.ts',
  // A restart must not wait for descendants that keep a descriptor open. Every message that counts is acknowledged.
  'core/client/sam/supervisor.ts',
  // It prints nothing.
  'spec-tests/ipc/libqb/raise-sigbus.ts',
];

/** Output can be lost at both ends of a pipe: `process.exit` drops what is queued, and `exit` can come before the last data. */
const noLostOutput = {
  create: (context) => ({
    'CallExpression[callee.object.name="process"][callee.property.name="exit"]'(node) {
      const { sourceCode } = context;
      const reference = sourceCode
        .getScope(node)
        .references.find(({ identifier }) => identifier === node.callee.object);
      const isSimulated = reference?.resolved?.defs.length > 0;
      const isSafe = (call) => call.callee?.property?.name === 'write' || call.arguments?.[0]?.value === 'disconnect';
      if (isSimulated || sourceCode.getAncestors(node).some(isSafe)) return;
      context.report({
        node,
        message: 'This drops queued output: use flushAndExit, or exit in the callback of write.',
      });
    },
    'CallExpression > Literal[value="exit"]'({ parent: node }) {
      const { callee } = node;
      if (!['on', 'once'].includes((callee.property ?? callee).name)) return;
      if (/^process\b|thread|worker/i.test(context.sourceCode.getText(callee.object ?? node.arguments[0]))) return;
      context.report({
        node,
        message: 'A child\'s last output can come after "exit": wait for "close", or use endOf.',
      });
    },
  }),
};

const chorale = {
  rules: {
    'no-plugin-names': noPluginNames,
    'no-lost-output': noLostOutput,
    'allowed-imports': allowedImports,
  },
};

function mayImport(path, allowed) {
  return {
    files: [path.endsWith('.ts') ? path : `${path}/**`],
    rules: { 'chorale/allowed-imports': ['error', [...new Set(allowed)]] },
  };
}

export default tseslint.config(
  {
    ignores: ['dist/**', 'coverage/**', 'node_modules/**', 'native/build/**', '**/*.proto.ts', 'spec-tests/*/.*/**'],
  },
  ...tseslint.configs.strict,
  {
    rules: {
      '@typescript-eslint/no-non-null-assertion': 'off',
      '@typescript-eslint/no-unused-expressions': 'off',
      '@typescript-eslint/consistent-type-imports': 'error',
      // Oxlint checks this much faster.
      '@typescript-eslint/no-unused-vars': 'off',
      eqeqeq: 'error',
    },
  },
  { files: ['**/*.cjs'], rules: { '@typescript-eslint/no-require-imports': 'off' } },
  // The manual quotes the examples, and the released programs never change.
  { ignores: ['examples/**'], rules: { 'no-duplicate-imports': 'error' } },
  { plugins: { chorale } },
  // A new folder needs an entry in the tables.
  mayImport('core', ['core/base']),
  ...layers.map(([path, others]) =>
    mayImport(
      `core/${path}`,
      [path, ...others].map((other) => `core/${other}`),
    ),
  ),
  ...foldersOf('plugins').map((name) => mayImport(`plugins/${name}`, [`plugins/${name}`, 'chorale/sdk'])),
  // The quorum disk's process reads the daemon's configuration as any client does.
  mayImport('plugins/cman/qdisk/cli/settings.ts', ['plugins/cman', 'chorale/sdk', 'chorale/cmap']),
  {
    files: [...pureLayers, 'sdk/engine', 'migrations/{log-rules,snapshots}'].map((path) => `core/${path}/**`),
    rules: pure,
  },
  { files: ['plugins/*/**'], ignores: pluginClientsAndCommands, rules: pure },
  {
    files: ['core/**/*.{ts,js}'],
    ignores: mayNamePlugins,
    rules: { 'chorale/no-plugin-names': 'error' },
  },
  { ignores: mayExitAtOnce, rules: { 'chorale/no-lost-output': 'error' } },
  {
    files: ['spec-tests/**'],
    ignores: ['**/*.long.ts', 'spec-tests/long/**', 'spec-tests/support/commands.ts'],
    rules: {
      'no-restricted-imports': [
        'error',
        {
          name: 'node:child_process',
          importNames: ['execSync', 'execFileSync', 'spawnSync'],
          message: 'Use those of spec-tests/support/commands.ts, which have a timeout.',
        },
      ],
    },
  },
);
