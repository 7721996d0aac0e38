import { AGENT_KEYS, agentSettings } from './agents.js';
import { ARGUMENTS, CLUSTER, type Directive, type EntityClass } from './directives.js';
import { ESCALATION_KEYS } from './escalation.js';
import { AmfConfigurationError, quotedWordsOf, wordsOf, type Entry, type Value } from './tree.js';
import type { AgentConfiguration, ClusterConfiguration } from './types.js';

type Entity = Record<string, unknown>;

const NAME = /^[^\s,={}/\\]{1,100}$/;
/** The limit of Node's timers, about 24 days. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;
/** Settings that only the builder uses, or that are ignored: the counts in openais's own example are wrong. */
const WITHOUT_EFFECT = new Set([
  ...['clmCluster', 'external', 'works', 'path', 'commandTimeout', 'callbackTimeout'],
  ...AGENT_KEYS,
]);
/** The remedies for those of them that ask for something unless they have their defaults. */
const REMEDIES: Readonly<Record<string, string>> = {
  clmCluster: 'remove it, because AMF runs on the cluster of its daemon',
  external: 'remove it, and give the components outside of the cluster the category proxied',
};
/** These settings are left out while they have their defaults, so that the JSON is the same as on 0.7.0. */
const OPTIONAL = new Map<string, unknown>([
  ['retry', false],
  ['fenceOnStopFailure', false],
  ['apartFrom', undefined],
  ['fencing', true],
]);

/** Builds the configuration from entries. With `strict`, the settings that openais requires must be present. */
export class Builder {
  /** They name the settings that have no effect. */
  readonly warnings: string[] = [];
  /** The SUs generated from an SG's `nodes` share their components, which are built once. */
  private readonly components = new Map<Entry, Entity>();
  /** After a daemon's death its agents need up to this long to stop their resources. */
  private longestAgentCleanup = 0;
  private hasAdvisedCleanup = false;
  private readonly escalating: Entity[] = [];

  constructor(
    private readonly file: string,
    private readonly strict: boolean,
  ) {}

  cluster(name: string, line: number, entries: readonly Entry[]): ClusterConfiguration {
    const cluster = this.entity(CLUSTER, { key: 'cluster', name, line, entries }, '');
    if (!entries.some(({ key }) => key === 'takeoverDelay')) {
      cluster['takeoverDelay'] = this.longestAgentCleanup;
      if (this.hasAdvisedCleanup) cluster['extendsTakeoverDelay'] = true;
    }
    if ([...this.components.values()].some((one) => 'agent' in one))
      for (const entity of this.escalating) entity['escalates'] = true;
    return cluster as unknown as ClusterConfiguration;
  }

  private entity(of: EntityClass, entry: Entry, path: string): Entity {
    const { line, name = '' } = entry;
    if (!NAME.test(name)) {
      throw this.bad(
        line,
        `"${name}" is not a valid ${of.name} name: up to 100 characters, no spaces and none of , = { } / \\`,
      );
    }
    // A bare value is shorthand for the first setting.
    const [first] = of.directives;
    const entries =
      entry.entries ??
      (entry.value === undefined ? [] : [{ key: first!.key, line, value: entry.value, isJson: entry.isJson === true }]);
    const entity: Entity = { name };
    const own = entries.find(({ key }) => key === 'path');
    const commandPath = own === undefined ? path : String(own.value);
    const given = new Set(entries.map(({ key }) => key));
    for (const directive of of.directives) {
      const isDefault = !given.has(directive.key) && !(this.strict && directive.required);
      entity[directive.key] = isDefault ? directive.initial : this.setting(of, directive, entries, name, line);
    }
    for (const child of of.children) {
      const entities = entries.filter(
        ({ key, entries: inner, name: own }) => key === child.name && (inner ?? own) !== undefined,
      );
      const names = new Set<string | undefined>();
      const twice = entities.find((one) => names.size === names.add(one.name).size);
      if (twice !== undefined)
        throw this.bad(twice.line, `${of.name} "${name}" has two ${child.plural} "${twice.name}"`);
      entity[child.plural] = entities.map((one) => this.components.get(one) ?? this.entity(child, one, commandPath));
    }
    for (const { key, line: at } of entries) this.known(of, key, at);
    if (of.name === 'component') this.commands(entity, entries, commandPath);
    const used: Entity = {};
    for (const key in entity)
      if (!WITHOUT_EFFECT.has(key) && (!OPTIONAL.has(key) || entity[key] !== OPTIONAL.get(key)))
        used[key] = entity[key];
    if (ESCALATION_KEYS.some((key) => given.has(key))) this.escalating.push(used);
    if (of.name !== 'component') return used;
    Object.assign(
      used,
      agentSettings(entity, entries, (at, problem) => this.bad(at, `component "${name}": ${problem}`)),
    );
    if ('agent' in used)
      this.longestAgentCleanup = Math.max(this.longestAgentCleanup, used['cleanupTimeout'] as number);
    if ((used['agent'] as AgentConfiguration | undefined)?.advised?.includes('cleanupTimeout'))
      this.hasAdvisedCleanup = true;
    this.components.set(entry, used);
    return used;
  }

  private setting(
    of: EntityClass,
    directive: Directive,
    entries: readonly Entry[],
    name: string,
    line: number,
  ): unknown {
    const { key, amf, required, initial, kind } = directive;
    const found = entries
      .filter((entry) => entry.key === key && (entry.name === undefined || kind === 'pairs'))
      .map((entry) => (entry.entries !== undefined && kind === 'pairs' ? { ...entry, value: linesOf(entry) } : entry));
    const block = found.find(({ value }) => value === undefined);
    if (block !== undefined)
      throw this.bad(block.line, `${key} of ${of.name} "${name}" must be a single value, not a block`);
    if (found.length > 1) throw this.bad(found[1]!.line, `${key} is given twice: keep one`);
    if (found.length === 0) {
      if (!this.strict || !required) return initial;
      throw this.bad(line, `${of.name} "${name}" needs ${amf}`);
    }
    const { value, isJson, line: at } = found[0]!;
    if (key in REMEDIES && this.read(directive, value!, at) !== initial)
      this.warnings.push(`${this.file}:${at}: ${this.strict ? amf : key} has no effect: ${REMEDIES[key]}`);
    // Names have no spaces, so only the values of an attribute can be mistaken for a list.
    const isOneValue = isJson === true && of.name === 'attribute' && typeof value === 'string';
    return isOneValue ? [value] : this.read(directive, value!, at);
  }

  private read({ key, amf, kind, synonyms }: Directive, value: Value, line: number): unknown {
    const label = this.strict ? amf : key;
    const text = typeof value === 'object' ? value.join(' ') : String(value).trim();
    if (typeof kind === 'object') {
      const word = text.toLowerCase();
      const known = synonyms?.[word] ?? word;
      if (kind.includes(known)) return known;
      throw this.bad(line, `${label} is "${text}"; give ${kind.join(', ')}${commentAdvice(text)}`);
    }
    switch (kind) {
      case 'text':
        return text;
      case 'words':
        return typeof value === 'object' ? [...value] : this.words(label, text, line);
      case 'list':
        return typeof value === 'object' ? [...value] : this.strict ? [text] : wordsOf(text.replaceAll(',', ' '));
      case 'pairs':
        return this.pairs(typeof value === 'object' ? value : this.words(label, text, line), line);
      case 'flag':
        if (/^(true|1|yes|on)$/i.test(text)) return true;
        if (/^(false|0|no|off)$/i.test(text)) return false;
        throw this.bad(line, `${label} is "${text}"; give true or false${commentAdvice(text)}`);
      default: {
        const max = kind === 'milliseconds' ? MAX_TIMEOUT_MS : 1_000_000_000;
        if (/^\d{1,10}$/.test(text) && Number(text) <= max) return Number(text);
        const what = kind === 'milliseconds' ? 'milliseconds' : 'a number';
        throw this.bad(line, `${label} is "${text}"; give ${what} from 0 to ${max}`);
      }
    }
  }

  private words(label: string | undefined, text: string, line: number): string[] {
    const words = this.strict ? wordsOf(text) : quotedWordsOf(text);
    if (words === undefined) throw this.bad(line, `${label} has an unclosed quote: close it, or write an array`);
    return words;
  }

  private pairs(lines: readonly string[], line: number): Record<string, string> {
    return Object.fromEntries(
      lines.map((pair) => {
        const at = pair.indexOf('=');
        if (at > 0) return [pair.slice(0, at).trim(), pair.slice(at + 1).trim()];
        throw this.bad(line, `"${pair}" is not a variable: write NAME=value`);
      }),
    );
  }

  /** Appends arguments to their commands, and prefixes relative commands with `path`. */
  private commands(component: Entity, entries: readonly Entry[], path: string): void {
    for (const key of ['instantiate', 'terminate', 'cleanup']) {
      const rest = entries.find((entry) => entry.key === `${key}${ARGUMENTS}`);
      const words = component[key] as string[];
      if (rest === undefined) continue;
      if (words.length > 0) words.push(...wordsOf(String(rest.value)));
      else
        this.warnings.push(
          `${this.file}:${rest.line}: the ${key} command's ${ARGUMENTS} has no effect: add the command, or remove this line`,
        );
    }
    for (const key of ['command', 'instantiate', 'terminate', 'cleanup']) {
      const words = component[key] as string[];
      if (words.length > 0 && path !== '' && !words[0]!.startsWith('/'))
        words[0] = `${path}${path.endsWith('/') ? '' : '/'}${words[0]}`;
    }
    const by = (key: string): void => void (component[key] ??= component['commandTimeout']);
    for (const key of ['instantiateTimeout', 'terminateTimeout', 'cleanupTimeout']) by(key);
    for (const key of ['terminateCallbackTimeout', 'setTimeout', 'removeTimeout', 'quiescingTimeout']) {
      component[key] ??= component['callbackTimeout'];
    }
    if ((component['types'] as string[]).length === 0) component['types'] = [component['name']];
  }

  private known(of: EntityClass, key: string, line: number): void {
    if (of.directives.some((one) => one.key === key) || of.children.some((one) => one.name === key)) return;
    const keys = [...of.directives.map((one) => one.key), ...of.children.map((one) => one.name)];
    if (keys.includes(key.replace(ARGUMENTS, ''))) return;
    const plural = of.children.find((child) => child.plural === key);
    if (plural !== undefined) throw this.bad(line, `${key} must map names to their settings`);
    const all = [...of.directives.map((one) => one.key), ...of.children.map((one) => one.plural)];
    throw this.bad(line, `${of.name} has no setting "${key}"; it has ${all.join(', ')}`);
  }

  private bad(line: number, problem: string): AmfConfigurationError {
    return new AmfConfigurationError(this.file, line, problem);
  }
}

const commentAdvice = (text: string): string =>
  /#|\/\//.test(text) ? ', and put the comment on a line of its own' : '';

/** Variables that are written as settings. The reader of sections takes one called `name` for the name of its section. */
function linesOf({ name, entries = [] }: Entry): string[] {
  const lines = entries.map(({ key, value }) => `${key}=${String(value)}`);
  return name === undefined ? lines : [`name=${name}`, ...lines];
}
