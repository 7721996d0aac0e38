import * as fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { failed } from '../context.js';
import { corosyncDropIn, settingsOf } from './unit-text.js';

export type Say = (line: string) => void;

export const COROSYNC = 'corosync.service';
export const CHORALED = 'choraled.service';

const ETC = '/etc/systemd/system';
/** `systemctl disable` removes a unit's aliases from /etc, but not from here. */
const LOCAL = '/usr/local/lib/systemd/system';
const VENDOR = ['/usr/lib/systemd/system', '/lib/systemd/system'];

/** It sorts first, so that the administrator's drop-ins override it. */
const DROP_IN = `${ETC}/${COROSYNC}.d/00-chorale.conf`;
const SECOND_NAME = `${LOCAL}/${CHORALED}`;
const SAVED_UNIT = `${ETC}/${CHORALED}.saved`;

/** A drop-in has no effect without a unit. */
const EMPTY_UNIT = `# Written by "chorale systemd replace-corosync", because Corosync is not installed. The settings are in the drop-in.

[Install]
WantedBy=multi-user.target
`;

/**
 * The unit files of the system in the directory `root`. It needs no running systemd. Each step can be repeated, so running a command
 * again completes one that was interrupted.
 */
export class UnitFiles {
  constructor(
    private readonly root: string,
    private readonly say: Say,
  ) {}

  get isReplaced(): boolean {
    return this.has(DROP_IN);
  }

  /** Whether corosync.service is the alias that `systemctl enable choraled` creates. */
  get usesAlias(): boolean {
    return basename(this.target(`${ETC}/${COROSYNC}`) ?? '') === CHORALED;
  }

  get hasCorosync(): boolean {
    return this.corosyncUnit() !== undefined;
  }

  get startsAtBoot(): boolean {
    return this.dependencies(COROSYNC).length > 0;
  }

  /** Makes corosync.service run Chorale with the settings of `unit`, and makes choraled.service its second name. */
  replace(unit: string): void {
    this.refuseOverrides();
    const dropIn = corosyncDropIn(unit);
    if (this.read(DROP_IN) !== dropIn) this.write(DROP_IN, dropIn);
    const base = this.corosyncUnit() ?? `${LOCAL}/${COROSYNC}`;
    if (!this.has(base)) this.write(base, EMPTY_UNIT, ', because Corosync is not installed');
    this.moveDependencies(CHORALED, base);
    if (this.usesAlias) this.remove(`${ETC}/${COROSYNC}`, 'the alias ');
    if (this.target(SECOND_NAME) !== base) {
      this.link(SECOND_NAME, base);
      this.say(`Linked ${SECOND_NAME} to ${base}, so that both names mean one unit`);
    }
    this.setOwnUnitAside(unit);
  }

  /** Undoes `replace`. If Corosync is not installed, choraled.service takes over the start at boot. */
  restore(): void {
    if (this.has(SAVED_UNIT) && !this.has(`${ETC}/${CHORALED}`)) this.rename(SAVED_UNIT, `${ETC}/${CHORALED}`);
    if (basename(this.target(SECOND_NAME) ?? '') === COROSYNC) this.remove(SECOND_NAME);
    if (this.read(`${LOCAL}/${COROSYNC}`) === EMPTY_UNIT) this.remove(`${LOCAL}/${COROSYNC}`);
    if (!this.isReplaced) return;
    const successor = this.corosyncUnit() ?? this.choraledUnit();
    if (successor !== undefined) this.moveDependencies(COROSYNC, successor);
    else for (const path of this.dependencies(COROSYNC)) this.remove(path);
    this.remove(DROP_IN);
    if (this.list(dirname(DROP_IN)).length === 0) fs.rmdirSync(this.at(dirname(DROP_IN)));
  }

  /** Writes choraled.service if the system has none, as after an installation with npm. */
  installOwnUnit(unit: string): void {
    if (this.choraledUnit() === undefined) this.write(`${ETC}/${CHORALED}`, unit);
  }

  /** Corosync's command line options, which Chorale does not read. */
  corosyncOptions(): { file: string; options: string } | undefined {
    for (const file of ['/etc/default/corosync', '/etc/sysconfig/corosync']) {
      const options = /^\s*COROSYNC_OPTIONS=["']?([^"'\n]*)/m.exec(this.read(file) ?? '')?.[1]?.trim();
      if (options) return { file, options };
    }
    return undefined;
  }

  /** Throws if the administrator's own files would keep the drop-in from taking effect. */
  private refuseOverrides(): void {
    const refuse = (text: string): never => {
      throw failed(`${text}. Nothing was changed.`);
    };
    if (this.target(`${ETC}/${COROSYNC}`) === '/dev/null') {
      refuse(`${COROSYNC} is masked: run "systemctl unmask corosync" first`);
    }
    for (const directory of [ETC, '/run/systemd/system', LOCAL, ...VENDOR].map((one) => `${one}/${COROSYNC}.d`)) {
      for (const file of this.list(directory).filter((path) => path.endsWith('.conf') && path !== DROP_IN)) {
        const command = settingsOf(this.read(file) ?? '', 'Service').findLast((line) => /^ExecStart\s*=/.test(line));
        if (command !== undefined && !command.includes('choraled')) {
          refuse(`${file} sets ExecStart, so the unit would not run Chorale: remove its ExecStart lines first`);
        }
      }
    }
  }

  /** A choraled.service in /etc, as npm's users write it, would hide the second name. */
  private setOwnUnitAside(unit: string): void {
    const path = `${ETC}/${CHORALED}`;
    if (!this.has(path) || this.target(path) === '/dev/null') return;
    const withoutPaths = (line: string): string => line.replace(/=.*\/(choraled?)\.js"?/, '=$1');
    const standard = new Set(settingsOf(unit, 'Service').map(withoutPaths));
    const own = settingsOf(this.read(path) ?? '', 'Service').filter((line) => !standard.has(withoutPaths(line)));
    this.rename(path, SAVED_UNIT);
    if (own.length === 0) return;
    this.say('These settings of it no longer apply. Add those that you need with "systemctl edit corosync":');
    for (const line of own) this.say(`  ${line}`);
  }

  /** Makes the targets and units that start the unit `name` start the one in `file`. */
  private moveDependencies(name: string, file: string): void {
    for (const path of this.dependencies(name)) {
      const next = join(dirname(path), basename(file));
      if (this.target(next) !== file) this.link(next, file);
      if (next === path) continue;
      fs.rmSync(this.at(path));
      this.say(`Replaced ${path} with ${basename(file)}`);
    }
  }

  /** The links that `systemctl enable` has created for a unit. */
  private dependencies(name: string): string[] {
    return this.list(ETC)
      .filter((path) => /\.(wants|requires)$/.test(path))
      .map((directory) => `${directory}/${name}`)
      .filter((path) => this.has(path));
  }

  private corosyncUnit(): string | undefined {
    const directories = [...(this.usesAlias ? [] : [ETC]), LOCAL, ...VENDOR];
    return directories.map((directory) => `${directory}/${COROSYNC}`).find((path) => this.has(path));
  }

  private choraledUnit(): string | undefined {
    return [ETC, LOCAL, ...VENDOR].map((directory) => `${directory}/${CHORALED}`).find((path) => this.has(path));
  }

  private at(path: string): string {
    return join(this.root, path);
  }

  /** Also true of a link whose target exists only inside `root`. */
  private has(path: string): boolean {
    return fs.lstatSync(this.at(path), { throwIfNoEntry: false }) !== undefined;
  }

  private target(path: string): string | undefined {
    const isLink = fs.lstatSync(this.at(path), { throwIfNoEntry: false })?.isSymbolicLink();
    return isLink ? fs.readlinkSync(this.at(path)) : undefined;
  }

  private read(path: string): string | undefined {
    return fs.existsSync(this.at(path)) ? fs.readFileSync(this.at(path), 'utf8') : undefined;
  }

  private list(directory: string): string[] {
    return fs.existsSync(this.at(directory))
      ? fs.readdirSync(this.at(directory)).map((name) => join(directory, name))
      : [];
  }

  private write(path: string, text: string, why = ''): void {
    this.create(path, (temporary) => fs.writeFileSync(temporary, text, { flush: true }));
    this.say(`Wrote ${path}${why}`);
  }

  private rename(from: string, to: string): void {
    fs.renameSync(this.at(from), this.at(to));
    this.say(`Renamed ${from} to ${basename(to)}`);
  }

  private link(path: string, target: string): void {
    this.create(path, (temporary) => fs.symlinkSync(target, temporary));
  }

  /** Replaces a file in one step, readable by all whatever the user's umask. */
  private create(path: string, make: (temporary: string) => void): void {
    const temporary = this.at(`${path}.new`);
    const umask = process.umask(0o022);
    try {
      fs.mkdirSync(dirname(temporary), { recursive: true });
      fs.rmSync(temporary, { force: true });
      make(temporary);
      fs.renameSync(temporary, this.at(path));
    } finally {
      process.umask(umask);
    }
  }

  private remove(path: string, what = ''): void {
    fs.rmSync(this.at(path));
    this.say(`Removed ${what}${path}`);
  }
}
