import { resolve } from 'node:path';
import { assignmentsIn, type Assignment, type Section } from './directive-tree.js';
import { ACCESS_DIRECTIVES } from '../../base/directives/access.js';
import type { Environment } from './environment.js';
import type { Origin, Place, Report } from './errors.js';
import type { AccessConfig } from './model.js';
import type { ConfigStore } from './store.js';
import { codePoint, firstInvisible } from '../../platform/text/invisible.js';
import { nearest } from '../../base/nearest.js';
import { resolveIds } from './users.js';

const KEYS = ACCESS_DIRECTIVES.map(({ path }) => path.slice('access.'.length));
const ALL_NAMES = '*';
/** Any other name may be that of a service that is loaded or deployed later. */
const COMMON_SERVICES = ['coordination', 'clustermap', 'votequorum', 'quorum'];

/** A section without any of the keys belongs to another program, which reads it from cmap. */
export function isAccessSection({ items }: Section): boolean {
  return assignmentsIn(items).some(({ key }) => KEYS.includes(key));
}

/** Reads the `access` sections, and stores each as `access.N.KEY` for display. */
export async function accessOf(
  sections: readonly Section[],
  store: ConfigStore,
  environment: Environment,
  report: Report,
): Promise<AccessConfig[]> {
  const readers = sections.map((section) => new AccessReader(section, environment, report));
  const all = await Promise.all(readers.map((reader) => reader.read()));
  for (const [position, reader] of readers.entries()) {
    const { tokenFile } = all[position]!;
    if (tokenFile !== undefined && all.findIndex((other) => other.tokenFile === tokenFile) < position)
      reader.problem(reader.lines('token_file')[0]!, 'an earlier access section names this file; give each its own');
    for (const key of KEYS) {
      const value = reader.words(key).map((word) => word.value);
      const path = `access.${position}.${key}`;
      if (value.length > 0) store.set({ path, type: 'str', value: value.join(' ') }, reader.section.origin);
    }
  }
  return all.map((one, position) => (readers[position]!.isFaulty ? withoutRights(one) : one));
}

/** A faulty section still names its users, so that group 0 does not make them operators. */
function withoutRights({ uids, gids }: AccessConfig): AccessConfig {
  return { uids, gids, services: [], read: [], write: [] };
}

/** Anything doubtful is an error, because a guess would grant other rights than the operator meant. */
class AccessReader {
  isFaulty = false;

  constructor(
    readonly section: Section,
    private readonly environment: Environment,
    private readonly report: Report,
  ) {}

  async read(): Promise<AccessConfig> {
    const { environment } = this;
    this.checkKeys();
    const [services, read, write] = [this.services(), this.prefixes('read'), this.prefixes('write')];
    const tokenFile = this.tokenFile(environment);
    const firstUser = this.words('uid')[0]?.value ?? '';
    const ids = (['uid', 'gid'] as const).flatMap((kind) =>
      this.soundWords(kind, nameProblem).map((word) => ({ ...word, kind })),
    );
    // The token would otherwise call as the next user.
    if (tokenFile !== undefined && nameProblem(firstUser) !== undefined) this.isFaulty = true;
    const { uids, gids, unknown } = await resolveIds('access', ids, environment, this.report);
    if (uids.includes(0)) {
      const at = { origin: this.lines('uid')[0]!.origin, key: 'access.uid' };
      this.report.warn(at, 'names root, who keeps all rights; run the application as another user');
    }
    const pending = unknown && { unknown, firstUser };
    return { uids, gids, ...pending, ...(tokenFile !== undefined && { tokenFile }), services, read, write };
  }

  lines(key: string): Assignment[] {
    return assignmentsIn(this.section.items).filter((item) => item.key === key);
  }

  /** One assignment for each word. A name may contain a comma, so only spaces separate prefixes. */
  words(key: string): Assignment[] {
    const separator = key === 'read' || key === 'write' ? /[ \t]+/ : /[ \t,]+/;
    return this.lines(key).flatMap((line) =>
      (key === 'token_file' ? [line.value] : line.value.split(separator))
        .filter(Boolean)
        .map((value) => ({ ...line, value })),
    );
  }

  problem({ origin, key, value }: Assignment, text: string): void {
    this.refuse({ origin, key: `access.${key}`, value }, text);
  }

  private refuse(at: Place, text: string): void {
    this.isFaulty = true;
    this.report.grantProblem(this.environment, at, text);
  }

  private checkKeys(): void {
    const { items, origin } = this.section;
    for (const item of items) {
      const key = item.kind === 'section' ? item.name : item.key;
      if (item.kind === 'assignment' && KEYS.includes(key)) {
        if (this.words(key).every((word) => word.origin !== item.origin))
          this.problem(item, 'is empty; give it a value, or remove the line');
        continue;
      }
      const meant = item.kind === 'assignment' ? nearest(key, KEYS, 2) : undefined;
      const advice = meant === undefined ? `it may hold ${KEYS.join(', ')}` : `did you mean "${meant}"?`;
      const at = { origin: item.origin, key: `access.${key}` };
      this.refuse(at, `is not a key of an access section; ${advice}`);
    }
    const needs = (what: string): void => this.refuse({ origin, key: 'access' }, `the section needs ${what}`);
    if (['uid', 'gid', 'token_file'].every((key) => this.lines(key).length === 0))
      needs('"uid: USER", "gid: GROUP" or "token_file: FILE"');
    if (this.lines('services').length === 0) needs('"services: NAME ...", such as "services: coordination"');
  }

  private services(): string[] {
    return this.words('services').map((word) => {
      const { origin, value } = word;
      const meant = COMMON_SERVICES.includes(value) ? undefined : nearest(value, COMMON_SERVICES, 1);
      if (value === 'control') this.problem(word, "is only for root and the daemon's user; remove it");
      else if (!/^[a-z][\w.-]*$/i.test(value))
        this.problem(word, 'is not the name of a service; list each by the name that "chorale status" shows');
      else if (meant !== undefined)
        this.report.warn({ origin, key: 'access.services', value }, `is no built-in service; did you mean "${meant}"?`);
      return value;
    });
  }

  private prefixes(key: 'read' | 'write'): string[] {
    const words = this.soundWords(key, (value) => (value === ALL_NAMES ? undefined : prefixProblem(value)));
    return words.map(({ value }) => (value === ALL_NAMES ? '' : value));
  }

  /** A line counts up to its first mistake, which may begin a comment. */
  private soundWords(key: string, problemOf: (value: string) => string | undefined): Assignment[] {
    let faulty: Origin | undefined;
    return this.words(key).filter(({ origin, value }) => {
      if (origin === faulty) return false;
      const problem = problemOf(value);
      if (problem === undefined) return true;
      faulty = origin;
      this.report.grantProblem(this.environment, { origin, key: `access.${key}`, value }, problem);
      return false;
    });
  }

  private tokenFile({ workingDirectory }: Environment): string | undefined {
    const [first, second] = this.words('token_file');
    if (second !== undefined) this.problem(second, 'a section has one token; write another access section');
    return first && resolve(workingDirectory, first.value);
  }
}

function nameProblem(name: string): string | undefined {
  if (!/[#/;()<!]|^-/.test(name)) return undefined;
  return 'is not the name of a user or group; a comment needs a line of its own that begins with "#"';
}

function prefixProblem(prefix: string): string | undefined {
  const invisible = firstInvisible(prefix);
  if (invisible !== undefined) return `contains the invisible character ${codePoint(invisible)}; remove it`;
  if (prefix.includes('*')) return 'is a prefix, not a pattern; write "shop/" for all names that begin with it';
  if (prefix.startsWith('#')) return 'begins a comment, which needs a line of its own';
  if (/^(\/\/|;|--$|<!--)|\/#/.test(prefix))
    return 'looks like a comment, which needs a line of its own that begins with "#"';
  if (/^["'`\u2018\u201c,]|^[[(][^\])]*$|^\[.*\/]$|["',;]$|^[|+&]+$/.test(prefix))
    return 'has quotes or punctuation around it; separate the prefixes by spaces only';
  if (/[/:._-][,;|]/.test(prefix)) return 'looks like a list; separate the prefixes by spaces only';
  return undefined;
}
