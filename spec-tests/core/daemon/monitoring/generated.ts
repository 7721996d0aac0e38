import { PLACEHOLDER, SEVERITIES, bySeverity, type ConditionSeverity } from '../../../../core/base/conditions.js';
import { SECTIONS, rowsIn } from './tables.js';

const ORIGIN = 'Generated from the tables of conditions by "npx tsx spec-tests/core/daemon/monitoring/write.ts".';

const LEVELS: Readonly<Record<ConditionSeverity, { meaning: string; minutes: number }>> = {
  critical: { meaning: 'Work is down, or data or mutual exclusion is at risk.', minutes: 1 },
  warning: { meaning: 'The cluster works, but needs a repair.', minutes: 5 },
  info: { meaning: 'Planned work, or a state that usually ends by itself.', minutes: 60 },
};

const capitalized = (text: string): string => text[0]!.toUpperCase() + text.slice(1);

function lineOf({ code, severity, text, remedy, notes }: ReturnType<typeof rowsIn>[number]): string {
  const advice = [remedy && `${capitalized(remedy).replaceAll('"', '`')}.`, notes].filter(Boolean).join(' ');
  return `| \`${code}\` | ${severity} | \`${text.replace(PLACEHOLDER, '…')}\` | ${advice} |\n`;
}

const sections = Object.entries(SECTIONS).map(
  ([title, tables]) => `## ${title}

| code | severity | warning | notes |
| --- | --- | --- | --- |
${bySeverity(rowsIn(tables)).map(lineOf).join('')}`,
);

const PAGE = `# Status warnings

\`chorale status\` ends with its warnings, the most severe first. One fault has one line with \`!\`, and the warnings that
follow from it are indented below. \`--all\` also shows those that repeat. A warning clears when its cause is gone. Each has a
stable code, which scripts should use instead of the text. \`chorale status --json\` lists them all as \`conditions\`:

\`\`\`json
[{ "code": "node-left", "severity": "info", "text": "node 2 (n2) left 22 s ago" }]
\`\`\`

The same codes are in \`chorale doctor --json\`, in [notifications](cluster/notifications.md#warnings), on the status page, and in
the metric \`chorale_warning\`. \`chorale status --check\` fails for every severity.

| severity | meaning | [alert](cluster/monitoring.md#alerts) after |
| --- | --- | --- |
${SEVERITIES.map((one) => `| ${one} | ${LEVELS[one].meaning} | ${LEVELS[one].minutes} min |`).join('\n')}

Below, \`…\` stands for a number, a name or a reason. For more detail, read the [log](node/logs.md) of the node that warns and
of the node that it names.

${sections.join('\n')}
<!-- ${ORIGIN} -->
`;

function ruleOf(severity: ConditionSeverity): string {
  return `      - alert: Chorale${capitalized(severity)}
        expr: chorale_warning{severity="${severity}"} == 1
        for: ${LEVELS[severity].minutes}m
        annotations:
          summary: '{{ $labels.code }} on {{ $labels.instance }}'
          description: >-
            ${LEVELS[severity].meaning}
            Run "chorale status" there, and see {{ $labels.code }} in docs/reference/warnings.md.
`;
}

const ALERTS = `# ${ORIGIN}
# Each code is an alert of its own, with the labels "code" and "severity". That includes the codes of your plugins.
groups:
  - name: chorale
    rules:
${SEVERITIES.map(ruleOf).join('')}      - alert: ChoraleDown
        expr: up{job="chorale"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} does not answer, so its warnings are unknown'
`;

/** By path: the files that follow from the tables. */
export const GENERATED = { 'docs/reference/warnings.md': PAGE, 'packaging/prometheus/alerts.yml': ALERTS };
