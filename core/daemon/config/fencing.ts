import { FENCING_DOCUMENT_KEY, type ClusterElement } from '../../base/cluster-document.js';
import { isSecretParameter, withoutPasswords } from '../../base/passwords.js';
import { CONFIGURED_VALUE_LIMIT } from '../../services/cmap/configuration.js';
import { assignmentsIn, sectionsIn, type Assignment, type Section } from './directive-tree.js';
import { Report, type Origin } from './errors.js';
import type { NodeConfig } from './model.js';
import type { ConfigStore } from './store.js';
import { nearest } from '../../base/nearest.js';
import { readBare } from './values.js';

export const isFenceService = (name: string | undefined): boolean => name === 'chorale/fence';

type Form = readonly [pattern: RegExp, expected: string];
const FLAG: Form = [/^(?:[01]|yes|no|true|false|on|off)$/i, 'yes or no'];
const SECONDS: Form = [/^\d{1,6}(?:\.\d+)?$/, 'a number of seconds'];
const DELAY: Form = [/^(?:-1|\d{1,6}(?:\.\d+)?)$/, 'a number of seconds, or -1 for no end'];
const PATH: Form = [/^\//, 'an absolute path'];
const SETTINGS: Readonly<Record<string, Form>> = {
  post_fail_delay: DELAY,
  post_join_delay: DELAY,
  startup_wait: DELAY,
  quorum_loss_delay: SECONDS,
  clean_start: FLAG,
  skip_undefined: FLAG,
  override_time: SECONDS,
  two_node_delay: SECONDS,
  agent_timeout: [/^(?=.*[1-9])\d{1,6}(?:\.\d+)?$/, 'a positive number of seconds'],
  monitor_interval: SECONDS,
  watchdog_timeout: [/^(?!0*1$)\d{1,3}$/, 'whole seconds from 2 to 999, or 0'],
  watchdog_device: PATH,
  override_path: PATH,
};

/** The keys of the section, which are also the attributes of `<fence_daemon>`. */
export const FENCING_SETTINGS = Object.keys(SETTINGS);

/**
 * Validates the `fencing` sections, and stores them as the equivalent elements of cluster.conf. Without the service they cannot
 * prevent the start, because Corosync ignores them too.
 */
export function storeFencing(
  sections: readonly Section[],
  nodes: readonly NodeConfig[],
  isLoaded: boolean,
  store: ConfigStore,
  report: Report,
): void {
  if (sections.length === 0) return;
  const at = { origin: sections[0]!.origin, key: 'fencing' };
  if (!isLoaded)
    report.warn(at, 'has no effect without the fence service; add a service section with "name: chorale/fence"');
  const own = isLoaded ? report : new Report();
  const whole = { ...sections[0]!, items: sections.flatMap(({ items }) => items) };
  const value = JSON.stringify(new FencingReader(nodes, own).document(whole));
  if (Buffer.byteLength(value) >= CONFIGURED_VALUE_LIMIT)
    own.problem('parse', at, `is longer than ${CONFIGURED_VALUE_LIMIT} bytes as JSON; make it shorter`);
  const isRecorded = (store.string('system.flight_recorder') ?? 'no') !== 'no';
  if (isRecorded && store.string('system.manage_config') === 'yes' && withoutPasswords(value) !== value) {
    const text =
      'has passwords, which system.manage_config would send to the recordings of all nodes; ' +
      'use password_script instead, or remove system.flight_recorder';
    own.problem('totem', at, text);
  }
  if (own.problems.length === 0) store.set({ path: FENCING_DOCUMENT_KEY, type: 'str', value }, at.origin);
}

/** Its messages never quote the value of a parameter, which could be a password under a misspelled name. */
class FencingReader {
  /** The origins of the definitions so far. */
  private readonly devices = new Map<string, Origin>();
  private readonly listed = new Map<number, Origin>();

  constructor(
    private readonly nodes: readonly NodeConfig[],
    private readonly report: Report,
  ) {}

  document(section: Section): ClusterElement {
    const keys = this.keysOf(section, 'fencing', Object.keys(SETTINGS), ['device', 'node']);
    for (const { key, value, origin } of keys.values()) {
      const [pattern, expected] = SETTINGS[key]!;
      if (!pattern.test(value))
        this.report.problem('parse', { origin, key: `fencing.${key}`, value }, `is not valid; write ${expected}`);
    }
    const devices = sectionsIn(section.items, 'device').map((device) => this.device(device));
    const nodes = sectionsIn(section.items, 'node').map((node) => this.node(node));
    const children: ClusterElement[] = [
      ['fence_daemon', valuesOf(keys), []],
      ['fencedevices', {}, devices],
      ['clusternodes', {}, nodes],
    ];
    return ['cluster', {}, children];
  }

  private device(section: Section): ClusterElement {
    const path = 'fencing.device';
    const keys = this.keysOf(section, path);
    const name = this.word(keys, 'name', section, path);
    const agent = this.word(keys, 'agent', section, path);
    const earlier = this.devices.get(name);
    if (earlier !== undefined) this.fail(section, path, `"${name}" is defined in line ${earlier.line} too; rename one`);
    if (name !== '') this.devices.set(name, section.origin);
    return ['fencedevice', { ...valuesOf(keys), name, agent }, []];
  }

  private node(section: Section): ClusterElement {
    const path = 'fencing.node';
    const keys = this.keysOf(section, path, ['name', 'nodeid'], ['method', 'unfence']);
    const methods = sectionsIn(section.items, 'method').map((method): ClusterElement => {
      const own = this.keysOf(method, `${path}.method`, ['name'], ['device']);
      return ['method', valuesOf(own), this.uses(method, `${path}.method`)];
    });
    const unfence = sectionsIn(section.items, 'unfence').flatMap((one) => {
      this.keysOf(one, `${path}.unfence`, [], ['device']);
      return this.uses(one, `${path}.unfence`);
    });
    const children: ClusterElement[] = [
      ['fence', {}, methods],
      ['unfence', {}, unfence],
    ];
    return ['clusternode', { nodeid: `${this.nodeIdOf(keys, section, path)}` }, children];
  }

  /** 0 after an error. */
  private nodeIdOf(keys: Keys, section: Section, path: string): number {
    const name = keys.has('nodeid') && !keys.has('name') ? undefined : this.word(keys, 'name', section, path);
    const id = keys.has('nodeid') ? this.word(keys, 'nodeid', section, path) : undefined;
    if (name === '' || id === '') return 0;
    const withId = this.nodes.filter(({ nodeId }) => id === undefined || nodeId === Number(id));
    const node =
      withId.find((one) => name === undefined || one.name === name) ?? withId.find((one) => one.ring0Address === name);
    if (node === undefined) {
      const given = [...(name === undefined ? [] : [`name "${name}"`]), ...(id === undefined ? [] : [`id ${id}`])];
      const text = `the nodelist has no node with ${given.join(' and ')}; correct it, or remove this section`;
      this.fail(keys.get('name') ?? section, path, text);
      return 0;
    }
    const earlier = this.listed.get(node.nodeId);
    if (earlier !== undefined) this.fail(section, path, `line ${earlier.line} has this node too; merge the sections`);
    this.listed.set(node.nodeId, section.origin);
    return node.nodeId;
  }

  private uses(parent: Section, parentPath: string): ClusterElement[] {
    const path = `${parentPath}.device`;
    const sections = sectionsIn(parent.items, 'device');
    if (sections.length === 0) this.fail(parent, parentPath, 'has no "device" section; add one, or remove it');
    return sections.map((section) => {
      const keys = this.keysOf(section, path);
      const name = this.word(keys, 'name', section, path);
      if (name !== '' && !this.devices.has(name)) {
        const advice = adviceOn(name, [...this.devices.keys()]);
        this.fail(keys.get('name')!, path, `no device section defines "${name}"; ${advice}`);
      }
      return ['device', { ...valuesOf(keys), name }, []];
    });
  }

  /** The valid keys of a section. Without `known` they are the parameters of an agent. */
  private keysOf(section: Section, path: string, known?: readonly string[], inner: readonly string[] = []): Keys {
    for (const item of section.items) {
      if (item.kind === 'section' && !inner.includes(item.name))
        this.fail(item, path, `cannot have a section "${item.name}"; ${adviceOn(item.name, inner)}`);
    }
    const keys = new Map<string, Assignment>();
    for (const item of assignmentsIn(section.items)) {
      const { key, value, origin } = item;
      const earlier = keys.get(key);
      const at = `${path}.${key}`;
      if (!/^[A-Za-z][\w-]*$/.test(key))
        this.fail(item, path, 'the name of a key may have only letters, digits, _ and -');
      else if (known?.includes(key) === false) this.fail(item, at, `is not a key here; ${adviceOn(key, known)}`);
      else if (earlier !== undefined) this.fail(item, at, `is set in line ${earlier.origin.line} too; remove one`);
      else if (item.isBytes) this.fail(item, at, 'is not UTF-8; save the file in that encoding');
      else keys.set(key, item);
      const isParameter = known === undefined && key !== 'name' && key !== 'agent' && !isSecretParameter(key);
      if (isParameter && /\s#|[;,]$|[^\P{C}\t]|[^\P{Z} ]/u.test(value)) {
        const text =
          'has a comment, final punctuation or an invisible character, which the agent gets as part of the value';
        this.report.warn({ origin, key: at }, text);
      }
    }
    return keys;
  }

  /** A required name; empty after an error. */
  private word(keys: Keys, key: string, section: Section, path: string): string {
    const item = keys.get(key);
    if (item !== undefined && item.value !== '')
      return readBare('name', { ...item, key: `${path}.${key}` }, this.report);
    this.fail(item ?? section, path, `the section needs "${key}: ${key.toUpperCase()}"`);
    return '';
  }

  private fail({ origin }: Section | Assignment, key: string, text: string): void {
    this.report.problem('parse', { origin, key }, text);
  }
}

type Keys = ReadonlyMap<string, Assignment>;

function valuesOf(keys: Keys): Record<string, string> {
  return Object.fromEntries([...keys].map(([key, { value }]) => [key, value]));
}

function adviceOn(written: string, valid: readonly string[]): string {
  const meant = nearest(written, valid, 2);
  if (meant !== undefined) return `did you mean "${meant}"?`;
  return valid.length === 0 ? 'remove it' : `write one of: ${valid.slice(0, 10).join(', ')}`;
}
