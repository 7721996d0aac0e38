import { AIS_LIMITS, limitSettingsOf, minOf, parseSize, sizeText } from '../../base/ais-limits.js';
import type { LimitSetting, LimitedService } from '../../base/ais-limits.js';
import type { DirectiveAt } from './directive.js';

type LimitPath = {
  [Service in LimitedService]: `${Service}.${keyof (typeof AIS_LIMITS)[Service] & string}`;
}[LimitedService];

/** The limits of the SA Forum services, whose engines read them from cmap. */
export const AIS_DIRECTIVES = (Object.keys(AIS_LIMITS) as LimitedService[]).flatMap((service) =>
  limitSettingsOf(service).map(([name, limit]) => directiveOf(`${service}.${name}` as LimitPath, limit)),
);

function directiveOf(path: LimitPath, limit: LimitSetting): DirectiveAt<LimitPath> {
  const { max, meaning } = limit;
  const min = minOf(limit);
  const row = { path, min, max, meaning, own: true, status: 'supported' } as const;
  if (limit.isBytes !== true) return { ...row, type: 'u32', default: String(limit.default) };
  const expected = `a size from ${sizeText(min)} to ${sizeText(max)}: a whole number of bytes, KiB, MiB or GiB`;
  return { ...row, type: 'u64', default: sizeText(limit.default), parse: parseSize, expected };
}
