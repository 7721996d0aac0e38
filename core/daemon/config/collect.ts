import { isAccessSection } from './access.js';
import {
  findDirective,
  isInFreeSection,
  isSection,
  nearestDirective,
  nearestSection,
} from '../../base/directives/index.js';
import { assignmentsIn, joinPath, sectionsIn, type Assignment, type Section } from './directive-tree.js';
import { isCmapKey } from '../../base/cmap-key.js';
import { SERVICE_SETTINGS, isSecretParameter } from '../../base/passwords.js';
import { nodeDirective } from './node-settings.js';
import { ConfigStore } from './store.js';
import { bareValue } from './text/decorations.js';
import { codePoint, firstInvisible } from '../../platform/text/invisible.js';
import { HIDDEN, Report, type Origin } from './errors.js';
import { readBare, readValue, type RawKey } from './values.js';
import type { CmapEntry } from './model.js';

/** A user or group, not yet resolved. */
export interface NamedId {
  readonly kind: 'uid' | 'gid';
  readonly value: string;
  readonly origin: Origin;
}

/** A `service` section. */
export interface ServiceSection {
  readonly name: string;
  readonly version: number;
  readonly settings: Readonly<Record<string, string>>;
  readonly isImplied: boolean;
  readonly origin: Origin;
}

/** The contents of a directive tree, validated key by key. Checks across keys come later. */
export type Collected = Omit<Collector, 'section'>;

/** Keys of an interface section that belong to its link; others are stored without a link number, as Corosync does. */
const LINK_KEYS = new Set([
  ...['bindnetaddr', 'mcastaddr', 'broadcast', 'mcastport', 'ttl'],
  ...['knet_link_priority', 'knet_ping_interval', 'knet_ping_timeout', 'knet_ping_precision', 'knet_pong_count'],
  'knet_transport',
]);

/** Limits the costly search for spelling suggestions in a file full of unknown keys. */
const MAX_GUESSES = 100;

/** Reads a tree of directives, whatever format it came from, into typed keys under their cmap paths. */
export function collect(root: Section, report: Report): Collected {
  // With unbalanced braces, every key would be reported as misplaced.
  if (report.unbalanced) report.throwIfFailed();
  if (!root.items.some(({ kind }) => kind === 'section')) {
    const text = 'there is no section in it; a configuration has at least "totem {" and "nodelist {"';
    report.problem('parse', { origin: root.origin, key: '' }, text);
    report.throwIfFailed();
  }
  const collector = new Collector(report, sectionsOfPlugins(root));
  collector.section(root, '');
  if (root.written !== undefined) {
    // The translation has reported the mistakes, and has renumbered the sections of services and rings.
    const entries = collect(root.written, new Report()).store.entries();
    collector.writtenEntries = entries.filter(({ path }) => !/^service\.|\.ringnumber$/.test(path));
  }
  return collector;
}

/** Reads a file of uidgid.d, which may hold `uidgid` sections only. */
export function collectUidGid(root: Section, report: Report): readonly NamedId[] {
  if (report.unbalanced) report.throwIfFailed();
  const collector = new Collector(report);
  for (const item of root.items) {
    if (item.kind === 'section' && item.name === 'uidgid') {
      collector.section(item, 'uidgid');
      continue;
    }
    const key = item.kind === 'section' ? item.name : item.key;
    report.problem(
      'parse',
      { origin: item.origin, key },
      'a file of uidgid.d may hold "uidgid" sections only; move it',
    );
  }
  return collector.namedIds;
}

/** A section named after a loaded plugin belongs to that plugin, and may repeat keys. */
function sectionsOfPlugins(root: Section): ReadonlySet<string> {
  const services = sectionsIn(root.items, 'service').flatMap(({ items }) => items);
  const names = services.flatMap((item) => (item.kind === 'assignment' && item.key === 'name' ? [item.value] : []));
  const own = names.map((name) => /[a-z][a-z0-9-]*$/.exec(name)?.[0] ?? '');
  return new Set(own.filter((name) => name === 'access' || !isSection(name)));
}

class Collector {
  readonly store = new ConfigStore();
  /** Where each node section starts, by position. */
  readonly nodes: Origin[] = [];
  readonly namedIds: NamedId[] = [];
  readonly services: ServiceSection[] = [];
  /** The origins of the sections whose mere presence matters, by name. */
  readonly sections = new Map<string, Origin>();
  readonly access: Section[] = [];
  readonly serviceSettings: Section[] = [];
  /** They are read when the nodes are known. */
  readonly fencing: Section[] = [];
  /** Where each `ring` section of `rings` starts, by position. */
  readonly rings: Origin[] = [];
  /** The file has no nodelist, and `nodes` is only the local node. */
  isNodelistImplied = false;
  /** The keys of the file before its translation. They configure nothing. */
  writtenEntries: readonly CmapEntry[] = [];
  private nodelist: Origin | undefined;
  /** Suppresses warnings for the individual keys of an unknown section. */
  private inUnknown = false;
  /** The number of searches for a spelling suggestion so far. */
  private guesses = 0;

  constructor(
    private readonly report: Report,
    private readonly ofPlugins: ReadonlySet<string> = new Set(),
  ) {}

  /** Dispatches sections that need special handling. */
  section(section: Section, path: string): void {
    switch (path) {
      case 'totem.interface':
        return this.interfaceSection(section);
      case 'nodelist':
        return this.nodelistSection(section);
      case 'logging.logger_subsys':
        return this.subsystemSection(section);
      case 'logging.logging_daemon':
        return this.daemonSection(section);
      case 'uidgid':
        return this.uidGidSection(section);
      case 'access':
        if (this.ofPlugins.has(path) || !isAccessSection(section)) return this.generic(section, path, path);
        return void this.access.push(section);
      case 'service':
        return this.serviceSection(section);
      case SERVICE_SETTINGS:
        return void this.serviceSettings.push(section);
      case 'fencing':
        return this.fencingSection(section);
      case 'rings.ring':
        return this.generic(section, path, `${path}.${this.rings.push(section.origin) - 1}`);
      case 'rings':
      case 'satellite':
      case 'satellites':
        this.sections.set(path, section.origin);
        return this.generic(section, path, path);
      default:
        return this.generic(section, path, path);
    }
  }

  /** Stores every key of a section: `path` is its directive path, `storage` its cmap path. */
  private generic(section: Section, path: string, storage: string): void {
    for (const item of section.items) {
      if (item.kind === 'assignment') this.key(item, joinPath(path, item.key), joinPath(storage, item.key));
      else this.inner(item, joinPath(path, item.name), joinPath(storage, item.name));
    }
  }

  private inner(section: Section, path: string, storage: string): void {
    const meant = this.inUnknown || isSection(path) ? undefined : nearestSection(path);
    if (meant === SERVICE_SETTINGS) {
      // Its keys would otherwise be shown in cmap.
      const text = `is ignored; write it as "${SERVICE_SETTINGS} {", outside of all other sections`;
      return this.report.warn({ origin: section.origin, key: path }, text);
    }
    const { text: name, decorations } = bareValue(section.name, false);
    if (meant !== undefined && decorations.length > 0 && meant === path.slice(0, -section.name.length) + name) {
      // The correction is unambiguous, because the name as written is not a valid cmap key.
      const at = { origin: section.origin, key: path };
      if (decorations.every((decoration) => decoration === 'invisible'))
        this.report.warnOfInvisible(at, firstInvisible(section.name)!);
      else this.report.problem('parse', at, `is not a valid section name; write "${name} {"`);
      this.inner({ ...section, name }, meant, storage.slice(0, -section.name.length) + name);
      return;
    }
    if (meant !== undefined) this.warnOfMisspeltSection(section, path, meant);
    const outer = this.inUnknown;
    this.inUnknown ||= meant !== undefined;
    if (storage === path) this.section(section, path);
    else this.generic(section, path, storage);
    this.inUnknown = outer;
  }

  /** Corosync does not recognize a misspelled or misplaced section. */
  private warnOfMisspeltSection(section: Section, path: string, meant: string): void {
    const names = meant.split('.');
    const braces = `${names.join(' { ')} {${' }'.repeat(names.length)}`;
    const text = `is not a known section here, and its keys are only kept in cmap; write it as ${braces}`;
    this.report.warnOfUnknown({ origin: section.origin, key: path }, text, meant);
  }

  private key(item: Assignment, path: string, storage: string): void {
    const raw = { ...item, key: path };
    const ofNode = nodeDirective(path);
    const directive = ofNode ?? findDirective(path);
    if (directive === undefined) {
      if (isCmapKey(storage) || !this.decorated(item, path, storage)) this.unknown(raw, storage);
      return;
    }
    if (item.key.includes('.') && ofNode === undefined) {
      // Corosync would store it in cmap as a string, which works for string directives but not for numeric ones.
      this.report.problem(
        'parse',
        raw,
        'the names of sections cannot be part of a key; write the key inside its section',
      );
      return;
    }
    const entry = readValue(directive, raw, storage, this.report);
    if (entry !== undefined) this.put(entry, raw, directive.secret);
  }

  /** Reads a key whose name is quoted or contains invisible characters. Returns false for any other key. */
  private decorated(item: Assignment, path: string, storage: string): boolean {
    const { text: key, decorations } = bareValue(item.key, false);
    const bare = (whole: string): string => whole.slice(0, whole.length - item.key.length) + key;
    if (key === item.key || findDirective(bare(path)) === undefined) return false;
    const at = { origin: item.origin, key: path };
    if (decorations.every((decoration) => decoration === 'invisible'))
      this.report.warnOfInvisible(at, firstInvisible(item.key)!);
    else this.report.problem('parse', at, `is not a valid key name; write "${key}: VALUE"`);
    this.key({ ...item, key }, bare(path), bare(storage));
    return true;
  }

  private unknown(raw: RawKey, storage: string): void {
    if (this.isStrayPassword(raw.key)) {
      const text = 'is outside the "fencing" section, where it is not hidden; check the names and braces above it';
      return this.report.problem('parse', { origin: raw.origin, key: raw.key }, text);
    }
    const { isBytes } = raw;
    const entry: CmapEntry = { path: storage, type: 'str', value: raw.value, ...(isBytes && { isBytes }) };
    if (this.inUnknown || this.isOfPlugin(raw.key) || isInFreeSection(raw.key)) return this.put(entry, raw);
    const nearest = this.guesses++ < MAX_GUESSES ? nearestDirective(raw.key) : undefined;
    if (nearest === undefined && raw.key.startsWith('service.')) {
      // A setting of the plugin.
      this.put(entry, raw);
      return;
    }
    const secret = nearest !== undefined && findDirective(nearest)?.secret === true;
    const shown = secret ? { ...raw, value: HIDDEN } : raw;
    const meant = meantStorage(raw.key, storage, nearest);
    const advice = nearest === undefined ? '' : `; did you mean "${nearest}"?`;
    if (isCmapKey(storage))
      this.report.warnOfUnknown(shown, `is not a directive and is only kept in cmap${advice}`, meant);
    else if (nearest !== undefined) {
      const [invalid] = /[^\w.\-/:]/u.exec(storage) ?? [];
      const why = invalid === undefined ? '' : `: "${invalid}" (${codePoint(invalid)}) is not a valid character`;
      this.report.problem('parse', shown, `is not a directive${why}${advice}`);
      this.report.setUnusable(meant!);
      return;
    }
    this.put(entry, shown, secret);
  }

  private isStrayPassword(path: string): boolean {
    const [, key = ''] = /(?:^|\.)device\.([^.]+)$/.exec(path) ?? [];
    const isOfAnother = this.isOfPlugin(path) && !path.startsWith('fence.');
    return this.ofPlugins.has('fence') && !isOfAnother && isSecretParameter(key);
  }

  private isOfPlugin(key: string): boolean {
    return this.ofPlugins.has(key.slice(0, key.indexOf('.')));
  }

  private put(entry: CmapEntry, raw: { origin: Origin; key: string; value?: string }, secret = false): void {
    if (!isCmapKey(entry.path)) {
      const text = `"${entry.path}" cannot be a key: use 3 to 255 letters, digits or . _ - / :`;
      this.report.problem('parse', raw, text);
      return;
    }
    const earlier = this.store.find(entry.path);
    if (earlier !== undefined && earlier.entry.value !== entry.value && !this.isOfPlugin(raw.key)) {
      const replaced = secret ? HIDDEN : earlier.entry.value;
      const text = `replaces "${replaced}" of line ${earlier.origin.line}; remove one of them`;
      this.report.warn(secret ? { ...raw, value: HIDDEN } : raw, text);
    }
    this.store.set(entry, raw.origin);
  }

  /** A section of this name may also belong to a plugin or to another program, which read its keys from cmap. */
  private fencingSection(section: Section): void {
    const hasDevices = section.items.some((item) => item.kind === 'section' && item.name === 'device');
    if (this.ofPlugins.has('fence') || (hasDevices && !this.ofPlugins.has('fencing'))) this.fencing.push(section);
    else this.generic(section, 'fencing', 'fencing');
  }

  private interfaceSection(section: Section): void {
    const link = this.linkNumber(section);
    let members = 0;
    for (const item of section.items) {
      if (item.kind === 'section') {
        const path = `totem.interface.${item.name}`;
        if (item.name === 'member') members = this.memberSection(item, link, members);
        else this.inner(item, path, path);
        continue;
      }
      const path = `totem.interface.${item.key}`;
      if (item.key === 'linknumber') continue;
      this.key(item, path, LINK_KEYS.has(item.key) ? `totem.interface.${link}.${item.key}` : path);
    }
  }

  private linkNumber(section: Section): number {
    let link = 0;
    for (const item of section.items) {
      if (item.kind !== 'assignment' || item.key !== 'linknumber') continue;
      const key = 'totem.interface.linknumber';
      const raw = { origin: item.origin, key, value: item.value };
      const entry = readValue(findDirective(key)!, raw, key, this.report);
      if (typeof entry?.value === 'number') link = entry.value;
    }
    return link;
  }

  private memberSection(section: Section, link: number, first: number): number {
    let next = first;
    for (const item of section.items) {
      const key = `totem.interface.member.${item.kind === 'section' ? item.name : item.key}`;
      if (item.kind === 'section' || item.key !== 'memberaddr') {
        this.report.problem('parse', { origin: item.origin, key }, 'a member section may hold "memberaddr" only');
        continue;
      }
      this.key(item, key, `totem.interface.${link}.member.${next++}`);
    }
    return next;
  }

  private nodelistSection(section: Section): void {
    if (this.nodelist !== undefined) {
      const text = `there is a nodelist in line ${this.nodelist.line} already; put all nodes in one`;
      this.report.problem('parse', { origin: section.origin, key: 'nodelist' }, text);
      return;
    }
    this.nodelist = section.origin;
    this.isNodelistImplied = section.isImplied === true;
    for (const item of section.items) {
      if (item.kind === 'assignment') {
        const path = `nodelist.${item.key}`;
        this.key(item, path, path);
      } else if (item.name === 'node') {
        this.generic(item, 'nodelist.node', `nodelist.node.${this.nodes.length}`);
        this.nodes.push(item.origin);
      } else {
        const path = `nodelist.${item.name}`;
        if (nearestSection(path) === undefined) {
          this.report.warn({ origin: item.origin, key: path }, 'is not a directive; only "node" sections belong here');
        }
        this.inner(item, path, path);
      }
    }
  }

  private subsystemSection(section: Section): void {
    const named = this.required(section, 'logging.logger_subsys', 'subsys');
    if (named === undefined) return;
    const key = 'logging.logger_subsys.subsys';
    const value = readBare('name', { ...named, key }, this.report);
    this.subsystemKeys(section, value, ['subsys']);
    this.put({ path: `logging.logger_subsys.${value}.subsys`, type: 'str', value }, { origin: named.origin, key });
  }

  /** The keys of one subsystem. The first of two assignments wins here: Corosync stores them last to first. */
  private subsystemKeys(section: Section, subsystem: string, except: readonly string[]): void {
    for (const item of [...section.items].reverse()) {
      const name = item.kind === 'section' ? item.name : item.key;
      const path = `logging.logger_subsys.${name}`;
      const storage = `logging.logger_subsys.${subsystem}.${name}`;
      if (item.kind === 'section') this.generic(item, path, storage);
      else if (!except.includes(item.key)) this.key(item, path, storage);
    }
  }

  /** `logging_daemon` for `corosync` configures this daemon; the others belong to programs that read cmap. */
  private daemonSection(section: Section): void {
    const daemon = this.required(section, 'logging.logging_daemon', 'name');
    if (daemon === undefined) return;
    const subsystem = findAssignment(section, 'subsys');
    const except = ['name', 'subsys'];
    if (daemon.value === 'corosync' && subsystem !== undefined) {
      this.subsystemKeys(section, subsystem.value, except);
      const path = `logging.logger_subsys.${subsystem.value}.subsys`;
      this.put({ path, type: 'str', value: subsystem.value }, { origin: subsystem.origin, key: path });
      return;
    }
    const own = daemon.value === 'corosync';
    const base = own ? 'logging' : joinPath(`logging.logging_daemon.${daemon.value}`, subsystem?.value ?? '');
    const storage = base.replace(/\.$/, '');
    for (const item of assignmentsIn(section.items).reverse()) {
      if (except.includes(item.key)) continue;
      const path = own ? `logging.${item.key}` : `logging.logging_daemon.${item.key}`;
      this.key(item, path, `${storage}.${item.key}`);
    }
    if (own) return;
    for (const item of subsystem === undefined ? [daemon] : [daemon, subsystem]) {
      this.put(
        { path: `${storage}.${item.key}`, type: 'str', value: item.value },
        { origin: item.origin, key: storage },
      );
    }
  }

  private required(section: Section, path: string, key: string): Assignment | undefined {
    const found = findAssignment(section, key);
    if (found === undefined) {
      this.report.problem('parse', { origin: section.origin, key: path }, `the section needs "${key}: NAME"`);
    }
    return found;
  }

  private uidGidSection(section: Section): void {
    for (const item of section.items) {
      const key = item.kind === 'section' ? item.name : item.key;
      if (item.kind === 'section' || (key !== 'uid' && key !== 'gid')) {
        const text = 'a uidgid section may hold "uid" and "gid" only';
        this.report.problem('parse', { origin: item.origin, key: `uidgid.${key}` }, text);
        continue;
      }
      const bare = readBare('name', { ...item, key: `uidgid.${key}` }, this.report);
      this.namedIds.push({ kind: key, value: bare, origin: item.origin });
    }
  }

  private serviceSection(section: Section): void {
    const name = findAssignment(section, 'name');
    if (name === undefined || name.value === '') {
      const text = 'the section needs "name: ./FILE.js" or the name of an npm package';
      this.report.problem('parse', { origin: section.origin, key: 'service' }, text);
      return;
    }
    const raw = { origin: name.origin, key: 'service.name', value: name.value };
    if (name.value === 'pacemaker') {
      this.report.warn(raw, 'is ignored, as Corosync does since version 2: Pacemaker is started by itself');
      return;
    }
    // Some commands add a plugin's section, which a script may then add again.
    const earlier = this.services.find((service) => service.name === name.value);
    const hasSettings = assignmentsIn(section.items).some(
      (one) => one !== name && (one.key !== 'ver' || one.value !== '0'),
    );
    if (earlier !== undefined) {
      const text = `has a section at line ${earlier.origin.line} already`;
      if (hasSettings) this.report.problem('parse', raw, `${text}; move these settings there`);
      else this.report.warn(raw, `${text}; remove this one, which is ignored`);
      return;
    }
    const storage = `service.${this.services.length}`;
    this.generic(section, 'service', storage);
    const version = this.store.number(`${storage}.ver`) ?? 0;
    const own = assignmentsIn(section.items).filter(({ key }) => findDirective(`service.${key}`) === undefined);
    const settings = Object.fromEntries(own.map(({ key, value }) => [key, value]));
    for (const { origin } of own.filter(({ key, value }) => key === 'worker_thread' && value === 'no')) {
      const text = 'with "no", one call that loops or crashes in native code can stop one node after the other';
      this.report.warn({ origin, key: 'service.worker_thread' }, `${text}; remove it unless the service needs it`);
    }
    this.services.push({
      name: name.value,
      version,
      settings,
      isImplied: section.isImplied === true,
      origin: section.origin,
    });
  }
}

/** The cmap path of the suggested directive: next to the written key if both are in the same section. */
function meantStorage(path: string, storage: string, meant: string | undefined): string | undefined {
  const section = (whole: string): string => whole.slice(0, whole.lastIndexOf('.') + 1);
  if (meant === undefined || section(meant) !== section(path)) return meant;
  return section(storage) + meant.slice(section(meant).length);
}

/** The last assignment of a key, which is the one that counts. */
function findAssignment(section: Section, key: string): Assignment | undefined {
  return section.items.findLast((item): item is Assignment => item.kind === 'assignment' && item.key === key);
}
