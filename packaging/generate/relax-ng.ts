import {
  AGENT_RESOURCE,
  CLUSTER,
  RESOURCES,
  rulesFrom,
  type ElementRule,
  type ValueRule,
} from '../../core/daemon/config/cluster-conf/schema.js';

type Lines = readonly string[];

/** @param start the tag's name and attributes */
function tag(start: string, ...content: Lines[]): Lines {
  const lines = content.flat();
  const end = `</${start.split(' ')[0]!}>`;
  if (lines.length === 0) return [`<${start}/>`];
  return lines.length === 1
    ? [`<${start}>${lines[0]!}${end}`]
    : [`<${start}>`, ...lines.map((line) => `  ${line}`), end];
}

const anyNameExcept = (names: readonly string[]): Lines =>
  tag('anyName', tag('except', ...names.map((name) => tag('name', [name]))));

function valuePattern(rule: ValueRule): Lines {
  if (rule === 'text') return [];
  const values = rule === 'number' ? [tag('data type="integer"')] : rule.map((word) => tag('value', [word]));
  // The suite's tools write an empty value for a field that was left blank.
  return tag('choice', ...values, tag('empty'));
}

function contentPattern({ attributes = {}, required = [], children = {}, ...rule }: ElementRule): Lines {
  const listed = Object.entries(attributes).flatMap(([name, value]) => {
    const attribute = tag(`attribute name="${name}"`, valuePattern(value));
    return required.includes(name) ? attribute : tag('optional', attribute);
  });
  const inner = [
    ...Object.entries(children).map(([name, child]) =>
      tag(child.repeats ? 'zeroOrMore' : 'optional', elementPattern(name, child)),
    ),
    ...(rule.hasResources ? [tag('zeroOrMore', tag('ref name="resource"'))] : []),
  ];
  return [
    ...listed,
    ...(rule.hasParameters ? tag('zeroOrMore', tag('attribute', anyNameExcept(Object.keys(attributes)))) : []),
    ...(inner.length > 1 ? tag('interleave', ...inner) : inner.flat()),
    ...(rule.hasText ? tag('text') : []),
  ];
}

const elementPattern = (name: string, rule: ElementRule): Lines => tag(`element name="${name}"`, contentPattern(rule));

/** The RELAX NG schema of cluster.conf. */
export function relaxNgSchema(): string {
  const besideResources = [...rulesFrom('cluster', CLUSTER).map(({ rule }) => rule), AGENT_RESOURCE]
    .filter(({ hasResources }) => hasResources)
    .flatMap(({ children = {} }) => Object.keys(children));
  const resource = tag(
    'choice',
    ...Object.entries(RESOURCES).map(([name, rule]) => elementPattern(name, rule)),
    tag('element', anyNameExcept([...Object.keys(RESOURCES), ...besideResources]), contentPattern(AGENT_RESOURCE)),
  );
  const grammar = tag(
    'grammar xmlns="http://relaxng.org/ns/structure/1.0" datatypeLibrary="http://www.w3.org/2001/XMLSchema-datatypes"',
    tag('start', elementPattern('cluster', CLUSTER)),
    tag('define name="resource"', resource),
  );
  return [
    '<?xml version="1.0"?>',
    "<!-- The schema of cluster.conf. Chorale's build generates this file. -->",
    ...grammar,
    '',
  ].join('\n');
}
