import { resolve } from 'node:path';
import type { DirectiveKey, KeyIn } from '../../base/directives/index.js';
import type { Environment } from './environment.js';
import type { Origin, Report } from './errors.js';
import type { ConfigStore } from './store.js';

/** The items of a list. */
export const wordsOf = (value: string): string[] => value.split(/[\s,]+/).filter(Boolean);

/** Reads the keys of a section that occurs once, and reports their problems. */
export class SectionReader<Name extends string> {
  constructor(
    private readonly name: Name,
    readonly origin: Origin,
    readonly store: ConfigStore,
    readonly host: Environment,
    readonly report: Report,
  ) {}

  /** @param example makes the key required, and stands for its value in the message. A missing key is empty. */
  text(key: KeyIn<Name, DirectiveKey>, example?: string): string {
    const { name, origin } = this;
    const value = `${this.store.find<string>(`${name}.${key}`)?.entry.value ?? ''}`;
    if (value === '' && example !== undefined) {
      const text = `the ${name} section needs "${key}: ${example}"`;
      this.report.missing('totem', `${name}.${key}`, { origin, key: name }, text);
    }
    return value;
  }

  words(key: KeyIn<Name, DirectiveKey>, example?: string): string[] {
    return wordsOf(this.text(key, example));
  }

  /** An absolute path, or empty. */
  file(key: KeyIn<Name, DirectiveKey>, example?: string): string {
    const path = this.text(key, example);
    return path && resolve(this.host.workingDirectory, path);
  }

  /** @param word the part of the value that is wrong */
  problem(key: KeyIn<Name, DirectiveKey>, text: string, word?: string): void {
    const at = this.store.placeOf<string>(`${this.name}.${key}`, this.origin);
    this.report.problem('totem', { ...at, ...(word && { value: word }) }, text);
  }
}
