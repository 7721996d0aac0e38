import {
  AIS_LIMITS,
  limitSettingsOf,
  minOf,
  parseSize,
  sizeText,
  type LimitSetting,
  type LimitedService,
} from '../ais-limits.js';
import { directivesOf, type DirectiveAt } from './directive.js';

type LimitPath = {
  [Service in LimitedService]: `${Service}.${keyof (typeof AIS_LIMITS)[Service] & string}`;
}[LimitedService];

export const AIS_QUORUM_DIRECTIVES = directivesOf('ais', {
  require_quorum: {
    // Release 0.7.0 wrote `at_start` into converted files.
    values: ['yes', 'no', 'at_start'],
    default: 'yes',
    meaning:
      'Whether the calls of CKPT, EVT, LCK and MSG wait while the node has no quorum. With `no`, every partition serves, as under openais. `at_start` is read as `yes`. See docs/reference/ais/common.md.',
    own: true,
  },
});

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
