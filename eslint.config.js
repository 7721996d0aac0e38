import { readdirSync } from 'node:fs';
import { builtinModules } from 'node:module';
import tseslint from 'typescript-eslint';
import { allowedImports } from './packaging/lint/imports.js';

const foldersOf = (path) =>
  readdirSync(new URL(path, import.meta.url), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);

/** The folders of core/, in the order of ARCHITECTURE.md. Each may import itself and the earlier ones. */
const ORDER = 'base platform totem client host replication services daemon features roles cli sdk'.split(' ');
const upTo = (folder) => [...ORDER.slice(0, ORDER.indexOf(folder) + 1), 'migrations'];

/** A program loads these folders with a library, and nothing of the ring or the daemon. */
const forPrograms = ['base', 'platform', 'client'];
/** An engine depends on the ring contract in base, never on an implementation of it. */
const forEngines = ['base', 'client/protocol', 'host', 'replication', 'migrations'];

const services = foldersOf('core/services').map((name) => `services/${name}`);
const ofServices = (part) => services.map((service) => `${service}/${part}`);
const libraries = [...forPrograms, ...ofServices('protocol.ts'), ...ofServices('client')];

/** The imports between the engines of features. */
const ofOtherFeatures = {
  coordination: ['features/rings/wide'],
  'cluster-map': ['features/coordination/engine', 'features/coordination/protocol'],
};

/** The folders of a feature that are not its engine. */
const FEATURE_EDGES = ['protocol', 'client', 'daemon', 'cli'];
const enginesOf = (name) =>
  foldersOf(`core/features/${name}`).flatMap((folder) =>
    FEATURE_EDGES.includes(folder) ? [] : `features/${name}/${folder}`,
  );

function featureLayers(name) {
  const [protocol, client, daemon, cli] = FEATURE_EDGES.map((folder) => `features/${name}/${folder}`);
  const engines = enginesOf(name);
  const ofOthers = ofOtherFeatures[name] ?? [];
  return [
    [protocol, libraries],
    [client, [...libraries, protocol]],
    ...engines.map((engine) => [engine, [...forEngines, 'services', protocol, ...engines, ...ofOthers]]),
    [daemon, [...upTo('daemon'), protocol, ...engines]],
    [cli, [...libraries, ...ofServices('cli'), protocol, client]],
  ];
}

/** The order, and the folders that get less than it allows. A later entry replaces an earlier one for the same files. */
const layers = [
  ...ORDER.map((folder) => [folder, upTo(folder)]),
  ['base', []],
  ['platform', ['base']],
  ['totem', ['base']],
  ['totem/net', ['base', 'platform']],
  ['client', forPrograms],
  ['host', ['base', 'client/protocol', 'migrations/nodes']],
  ['replication', forEngines],
  ['services', forEngines],
  ...ofServices('protocol.ts').map((path) => [path, ['base', 'client/protocol', ...ofServices('protocol.ts')]]),
  ...ofServices('client').map((path) => [path, libraries]),
  ...ofServices('cli').map((path) => [path, [...libraries, ...ofServices('cli')]]),
  ...foldersOf('core/features').flatMap(featureLayers),
  ['sdk/supervision', ['base']],
  // A migration knows the stored forms of the code that calls it.
  ['migrations', upTo('features')],
];

/** These files may import more than their folder. */
const exceptions = {
  // A gateway runs a second node.
  'features/rings/backbone': ['totem', 'daemon/node'],
  // The HTTP routes check their input as the client library does.
  'features/coordination/daemon/http': ['features/coordination/client'],
  // "chorale init" and "join" write a node's files before it has a daemon.
  'features/management/cli': ['daemon/config', 'daemon/state'],
};

for (const [path, more] of Object.entries(exceptions)) {
  const [folder, allowed] = layers.findLast(([folder]) => `${path}/`.startsWith(`${folder}/`));
  layers.push([path, [folder, ...allowed, ...more]]);
}

/** These layers get clock, entropy, store, log and transport by injection, so that the simulator can run them. */
const pureLayers = [
  ...['base', 'totem', 'host/sync', 'replication', 'services', ...foldersOf('core/features').flatMap(enginesOf)],
  ...['sdk/engine', 'sdk/supervision', 'migrations/{log-rules,snapshots}'],
];
const impureParts = ['totem/net', 'services/*/{client,cli}'];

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
  'core/daemon/config/{cluster-conf,convert}/**',
  // The files of openais and Corosync 1 switch AMF and cman on with their own directives, and the suite's LDAP schema names cman.
  'core/daemon/config/{openais/**,ldap/assigned-numbers.ts}',
  // `quorum.provider: quorum_cman` is Corosync's directive. It selects that plugin, and is a released JSON value.
  'core/base/directives/other.ts',
  'core/daemon/config/{model,quorum}.ts',
  'core/services/quorum/cli/status.ts',
  // The `fencing` section of corosync.conf is translated before any plugin is loaded, and warns if its service is missing.
  'core/daemon/config/fencing.ts',
  // cman_tool starts the daemon, and passes its settings and a status pipe in CMAN_* environment variables.
  'core/daemon/config/{resolve,sources/join,sources/default}.ts',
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
  'spec-tests/support/sim/command/main.ts',
  // Threads, whose messages arrive anyway.
  'core/{daemon/leases/main,roles/embedded-main}.ts',
  // A restart must not wait for descendants that keep a descriptor open. Every message that counts is acknowledged.
  'core/services/sam/client/supervisor.ts',
  // It prints nothing.
  'spec-tests/core/daemon/ipc/libqb/raise-sigbus.ts',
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

/** fast-check reports a counterexample through its promise, so a test that drops that promise cannot fail. */
const noDroppedProperty = {
  create: (context) => ({
    'ExpressionStatement > CallExpression[callee.object.name="fc"][callee.property.name="assert"]': (node) =>
      context.report({ node, message: 'Await fc.assert.' }),
  }),
};

/** The files that may call `context.capability` or make a token from a name, because they implement the tokens. */
const mayLookUpByName = ['core/host/contract/capabilities.ts', 'core/host/loading/plugin-{instance,module}.ts'];

/** The compiler cannot check a lookup by name, and a manifest would not show it. */
const noLookupByName = {
  create(context) {
    const message = 'Declare this dependency with its typed token: see core/host/contract/engine-module.ts.';
    const report = (node) => context.report({ node, message });
    return {
      'CallExpression[callee.property.name="capability"]:matches([typeArguments], [arguments.0.type="Literal"])':
        report,
      'CallExpression[callee.property.name="service"]:matches([typeArguments], [optional=true])': report,
      'CallExpression[callee.property.name="service"] > Literal[value=/./]': report,
      // A token is declared once, as a constant.
      ':function CallExpression[callee.name="capability"] > Literal': report,
      'MemberExpression[computed=true]:matches([object.name="capabilities"], [object.property.name="capabilities"]) > Literal':
        report,
    };
  },
};

/** The daemon retains the hidden classes of optimized code (v8-flags.ts). Each would keep such a prototype, and a stopped engine with it. */
const noInstancePrototype = {
  create: (context) => ({
    'CallExpression[callee.object.name="Object"][callee.property.name="create"]:not([arguments.0.raw="null"])': (
      node,
    ) => context.report({ node, message: 'This prototype may never be freed: copy the object, or write a class.' }),
  }),
};

const chorale = {
  rules: {
    'no-dropped-property': noDroppedProperty,
    'no-instance-prototype': noInstancePrototype,
    'no-lookup-by-name': noLookupByName,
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
    ignores: ['dist/**', 'coverage/**', 'node_modules/**', 'native/build/**', '**/*.proto.ts', 'spec-tests/**/.*/**'],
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
  // A new folder needs a place in the order.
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
  // The suite's commands are clients of cman, the fence service and the resource manager at once.
  mayImport('plugins/cman/cli/tools', [
    ...['plugins/cman', 'chorale/sdk', 'chorale/cmap'],
    ...['client', 'fenced/view'].map((file) => `plugins/fence/${file}.ts`),
    ...['client', 'socket/view', 'types'].map((file) => `plugins/rgmanager/${file}.ts`),
  ]),
  {
    files: pureLayers.map((path) => `core/${path}/**`),
    ignores: impureParts.map((path) => `core/${path}/**`),
    rules: pure,
  },
  { files: ['plugins/*/**'], ignores: pluginClientsAndCommands, rules: pure },
  {
    files: ['core/**/*.{ts,js}'],
    ignores: mayNamePlugins,
    rules: { 'chorale/no-plugin-names': 'error' },
  },
  { files: ['{core,plugins}/**/*.ts'], ignores: mayLookUpByName, rules: { 'chorale/no-lookup-by-name': 'error' } },
  { files: ['{core,plugins}/**/*.ts'], rules: { 'chorale/no-instance-prototype': 'error' } },
  { files: ['**/*.ts'], rules: { 'chorale/no-dropped-property': 'error' } },
  { ignores: mayExitAtOnce, rules: { 'chorale/no-lost-output': 'error' } },
  {
    files: ['spec-tests/**'],
    ignores: ['**/*.long.ts', 'spec-tests/support/long/**', 'spec-tests/support/commands.ts'],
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
