import { attempt } from '../../../base/errors.js';
import { RATE_LIMIT_PERIOD_MS, RateLimit } from '../../../base/log-limits.js';
import type { Severity } from '../../../base/logger.js';
import { plainJson } from '../../../base/plain-json.js';
import { printable } from '../../../base/printable.js';
import type { PluginSettings } from '../../../host/contract/plugin.js';
import type { ServiceLog } from '../protocol/definition.js';
import { hideSecrets } from './settings.js';

/** For each severity in a period, so that a flood of debug lines does not hide an error. */
const MAX_LINES = 200;
const MAX_TEXT_LENGTH = 2000;

export interface HandlerLine {
  readonly kind: 'handler-line';
  readonly severity: Severity;
  /** Empty for code outside of handlers. */
  readonly handler: string;
  readonly text: string;
}

/** The log of a service's code. It limits the lines where they arise, so that they cannot flood the node's thread. */
export class HandlerLog {
  /** Their secrets are masked. */
  settings: PluginSettings = {};
  private readonly byHandler = new Map<string, ServiceLog>();
  private readonly limit = new RateLimit<Severity>(MAX_LINES, (severity, count) =>
    this.send(severity, '', `${count} ${severity} lines were dropped`),
  );

  constructor(
    private readonly now: () => number,
    private readonly emit: (line: HandlerLine) => void,
  ) {}

  of(handler: string): ServiceLog {
    const known = this.byHandler.get(handler);
    if (known !== undefined) return known;
    const at =
      (severity: Severity) =>
      (...values: unknown[]) =>
        this.write(severity, handler, () => values.map(textOf).join(' '));
    const log = Object.freeze({ debug: at('debug'), info: at('info'), warn: at('warning'), error: at('error') });
    this.byHandler.set(handler, log);
    return log;
  }

  /** `format` is called only for a text that is not dropped. */
  write(severity: Severity, handler: string, format: () => string): void {
    if (!this.admits(severity)) return;
    const text = hideSecrets(format(), this.settings);
    const lines = (text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text).split('\n');
    lines.forEach((line, at) => (at === 0 || this.admits(severity)) && this.send(severity, handler, printable(line)));
  }

  private admits(severity: Severity): boolean {
    if (this.limit.admits(severity, this.now(), severity)) return true;
    if (this.limit.suppressed(severity) === 1) {
      const limit = `${MAX_LINES} in ${RATE_LIMIT_PERIOD_MS / 1000} s`;
      this.send(severity, '', `further ${severity} lines are dropped, because the limit is ${limit}`);
    }
    return false;
  }

  private send(severity: Severity, handler: string, text: string): void {
    this.emit({ kind: 'handler-line', severity, handler, text });
  }
}

/** It never throws, because a line of the log must not fail a transaction. */
function textOf(value: unknown): string {
  const format = (): string => {
    if (typeof value !== 'object' || value === null) return String(value);
    if (value instanceof Error) return String(value.stack ?? value);
    return ArrayBuffer.isView(value) ? `(${value.byteLength} bytes)` : plainJson(value);
  };
  return attempt(format) ?? '(a value that is not JSON)';
}
