import { readdirSync } from 'node:fs';
import tseslint from 'typescript-eslint';

/** The layers of core/. A layer may import itself and the layers listed for it. */
const layers = {
  base: [],
  platform: ['base'],
  protocol: ['base', 'platform'],
  client: ['base', 'platform', 'protocol'],
  net: ['base', 'platform'],
  knet: ['base', 'net'],
  totem: ['base', 'net'],
  sync: ['base'],
  // The host depends on the ring contract in base, never on an implementation of it.
  host: ['base', 'sync', 'protocol'],
  node: ['base', 'net', 'totem', 'host', 'protocol', 'sync'],
  recorder: ['base', 'net', 'totem', 'host', 'node', 'protocol'],
  ipc: ['base', 'platform', 'protocol', 'host'],
  replication: ['base', 'sync', 'host', 'protocol'],
  state: ['base', 'platform', 'replication'],
  supervision: ['base'],
  relay: ['base'],
  satellites: ['base', 'relay'],
  services: ['base', 'sync', 'host', 'protocol', 'replication', 'relay', 'satellites'],
  backbone: ['base', 'protocol', 'net', 'knet', 'totem', 'node', 'services'],
  sdk: [
    ...['base', 'platform', 'protocol', 'client', 'sync', 'host', 'node', 'replication', 'supervision'],
    ...['services', 'cli'],
  ],
  // Services validate their own configuration sections.
  config: ['base', 'services', 'satellites'],
  log: ['base', 'platform', 'config', 'protocol'],
  monitoring: ['base', 'platform', 'protocol', 'net', 'knet', 'host', 'node', 'services', 'config', 'log'],
  daemon: [
    ...['base', 'platform', 'protocol', 'client', 'net', 'knet', 'totem', 'sync', 'host', 'node', 'recorder', 'ipc'],
    ...['services', 'satellites', 'backbone', 'config', 'log', 'monitoring', 'state'],
  ],
  journal: ['base', 'platform', 'protocol', 'client', 'recorder', 'log', 'daemon'],
  doctor: ['base', 'platform', 'protocol', 'client', 'net', 'knet', 'config', 'daemon'],
  notify: ['base', 'platform', 'protocol', 'client', 'log'],
  cli: [
    ...['base', 'platform', 'protocol', 'client', 'host', 'recorder', 'satellites', 'config', 'log'],
    ...['journal', 'doctor', 'notify', 'replication', 'state'],
  ],
  sim: [
    ...['base', 'platform', 'protocol', 'client', 'net', 'knet', 'totem', 'sync', 'host', 'node', 'replication'],
    ...['services', 'satellites', 'sdk'],
  ],
};

/** These layers get clock, entropy, store, log and transport by injection, so that the simulator can run them. */
const pureLayers = [
  'backbone',
  'base',
  'knet',
  'totem',
  'sync',
  'replication',
  'relay',
  'supervision',
  'satellites',
  'services',
];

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
  'no-restricted-globals': ['error', ...impureGlobals],
  'no-restricted-properties': [
    'error',
    { object: 'Date', property: 'now', message: 'Use the injected Clock.' },
    { object: 'Math', property: 'random', message: 'Use the injected Entropy.' },
  ],
};

const noNode = { regex: '^(node:|winston|inversify)', message: 'This code is pure: no I/O, no framework.' };
const noBundledPlugin = {
  regex: `^chorale/(${readdirSync(new URL('plugins', import.meta.url)).join('|')})(/|$)`,
  message: 'core/ must not import a plugin.',
};
const noCore = { group: ['**/core/**'], message: 'A plugin imports only chorale/sdk and its parts.' };

/** The files of a plugin that run in an application or a command, not in its engine. */
const pluginClientsAndCommands = [
  'plugins/*/client.ts',
  'plugins/**/cli/**',
  'plugins/amf/component.ts',
  'plugins/cman/qdisk/{program,layout-block}.ts',
];

/** The files of core/ that may name AMF, cman, the quorum disk, the fence service or rgmanager, by reason. */
const mayNamePlugins = [
  // The one list of bundled plugins and service ids.
  'core/base/service-table.ts',
  // The simulator runs the bundled plugins.
  'core/sim/**',
  // cluster.conf has a <cman> element, and the daemon reads it before any plugin is loaded.
  'core/config/{cluster-conf,convert}/**',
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
  'core/{cli/chorale,sim/command/main}.ts',
  // Threads, whose messages arrive anyway.
  'core/daemon/{embedded,leases}/main.ts',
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

const chorale = { rules: { 'no-plugin-names': noPluginNames, 'no-lost-output': noLostOutput } };

/** The rules of one layer. */
function layer(name) {
  const isPure = pureLayers.includes(name);
  const others = Object.keys(layers).filter((other) => other !== name && !layers[name].includes(other));
  const message = `core/${name} may import only: ${layers[name].join(', ') || 'itself'}.`;
  const patterns = [
    // Anchored, so that a subfolder with a layer's name inside another layer does not match.
    { regex: `^(\\.\\./)+(${others.join('|')})/`, message },
    ...(name === 'sim' ? [] : [{ group: ['**/plugins/**'], message }, noBundledPlugin]),
    ...(isPure ? [noNode] : []),
  ];
  return {
    files: [`core/${name}/**`],
    rules: { ...(isPure && pure), 'no-restricted-imports': ['error', { patterns }] },
  };
}

export default tseslint.config(
  {
    ignores: ['dist/**', 'node_modules/**', 'native/build/**', '**/*.proto.ts', 'spec-tests/*/.*/**'],
  },
  ...tseslint.configs.strict,
  {
    rules: {
      '@typescript-eslint/no-non-null-assertion': 'off',
      '@typescript-eslint/no-unused-expressions': 'off',
      '@typescript-eslint/consistent-type-imports': 'error',
      eqeqeq: 'error',
    },
  },
  { files: ['**/*.cjs'], rules: { '@typescript-eslint/no-require-imports': 'off' } },
  ...Object.keys(layers).map(layer),
  {
    files: ['core/**/*.{ts,js}'],
    ignores: mayNamePlugins,
    plugins: { chorale },
    rules: { 'chorale/no-plugin-names': 'error' },
  },
  { ignores: mayExitAtOnce, plugins: { chorale }, rules: { 'chorale/no-lost-output': 'error' } },
  {
    files: ['spec-tests/**'],
    ignores: ['spec-tests/long/**', 'spec-tests/support/commands.ts'],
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
  {
    // These files start or replay the daemon.
    files: ['core/cli/choraled.ts', 'core/cli/commands/replay.ts'],
    rules: { 'no-restricted-imports': 'off' },
  },
  { files: ['core/sdk/engine/**'], rules: pure },
  { files: ['plugins/*/**'], rules: { 'no-restricted-imports': ['error', { patterns: [noCore] }] } },
  {
    files: ['plugins/*/**'],
    ignores: pluginClientsAndCommands,
    rules: { ...pure, 'no-restricted-imports': ['error', { patterns: [noCore, noNode] }] },
  },
);
