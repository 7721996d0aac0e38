import { AIS_LIMITS, limitSettingsOf, minOf, parseSize, sizeText } from '../../base/ais-limits.js';
import type { LimitSetting, LimitedService } from '../../base/ais-limits.js';
import type { Directive } from './directive.js';

/** The limits of the SA Forum services, whose engines read them from cmap. */
export const AIS_DIRECTIVES: readonly Directive[] = (Object.keys(AIS_LIMITS) as LimitedService[]).flatMap((service) =>
  limitSettingsOf(service).map(([name, limit]) => directiveOf(`${service}.${name}`, limit)),
);

function directiveOf(path: string, limit: LimitSetting): Directive {
  const { max, meaning } = limit;
  const min = minOf(limit);
  const row = { path, min, max, meaning, own: true, status: 'supported' } as const;
  if (limit.isBytes !== true) return { ...row, type: 'u32', default: String(limit.default) };
  const expected = `a size from ${sizeText(min)} to ${sizeText(max)}: a whole number of bytes, KiB, MiB or GiB`;
  return { ...row, type: 'u64', default: sizeText(limit.default), parse: parseSize, expected };
}
