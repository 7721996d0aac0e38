import type { Section } from '../directive-tree.js';
import type { Place, Report } from '../errors.js';
import { nearest, normalizeName } from '../../../base/nearest.js';
import { meantWord } from '../text/words.js';
import { IN_CLUSTER_CONF, warningFor } from '../openais/without-effect.js';
import type { ClusterElement } from './element.js';
import { AGENT_RESOURCE, CLUSTER, RESOURCES, entryIn, rulesFrom, type ElementRule, type ValueRule } from './schema.js';
import { loads } from './services.js';

/** Limits the costly search for suggestions in a file full of unknown names. */
const MAX_WARNINGS = 200;
const RULES = rulesFrom('cluster', CLUSTER);

/** Warns of what the schema does not allow. These are no errors, because cman's daemons ignore such names, and the file may be in use. */
export function warnOfSchemaViolations(cluster: ClusterElement, services: readonly Section[], report: Report): void {
  // The resource manager checks its element itself, with the metadata of the installed agents.
  const children = cluster.children.filter(({ name }) => name !== 'rm' || !loads(services, 'chorale/rgmanager'));
  new SchemaCheck(report).element({ ...cluster, children }, CLUSTER);
}

class SchemaCheck {
  private warnings = 0;
  /** The settings without effect that have been reported. Tools write some of them for every node. */
  private readonly reported = new Set<string>();

  constructor(private readonly report: Report) {}

  element(element: ClusterElement, rule: ElementRule): void {
    const isOwnLogging = element.name === 'logging_daemon' && element.attributes.get('name')?.value === 'corosync';
    if (!rule.hasDirectives && !isOwnLogging) this.attributes(element, rule);
    for (const [key, { value, origin }] of element.attributes)
      this.isWithoutEffect(`${element.name}.${key}`, { origin, key: `${element.name}/@${key}` }, value);
    const seen = new Set<string>();
    for (const child of element.children) {
      if (this.warnings >= MAX_WARNINGS) return;
      const { name, origin } = child;
      if (this.isWithoutEffect(`${element.name}/${name}`, { origin, key: `${element.name}/${name}` })) continue;
      const inner = entryIn(rule.children, name) ?? this.otherElement(child, element.name, rule);
      if (inner === undefined) continue;
      if (seen.has(name) && !inner.repeats)
        this.warn(
          { origin, key: name },
          `is ignored, because only the first one in <${element.name}> counts; merge them`,
        );
      seen.add(name);
      this.element(child, inner);
    }
  }

  /** Warns of the setting if so. */
  private isWithoutEffect(name: string, at: Place, value?: string): boolean {
    const text = warningFor(IN_CLUSTER_CONF, name, value);
    if (text !== undefined && !this.reported.has(name)) this.warn(at, text);
    if (text !== undefined) this.reported.add(name);
    return text !== undefined;
  }

  private attributes({ name, attributes }: ClusterElement, rule: ElementRule): void {
    for (const [key, { value, origin }] of attributes) {
      if (this.warnings >= MAX_WARNINGS) return;
      const at = { origin, key: `${name}/@${key}` };
      const known = entryIn(rule.attributes, key);
      if (known !== undefined) {
        const advice = valueAdvice(value, known);
        if (advice !== undefined) this.warn({ ...at, value }, advice);
      } else if (
        !rule.hasParameters &&
        entryIn(IN_CLUSTER_CONF, `${name}.${key}`) === undefined &&
        !/^xml|:/.test(key)
      ) {
        // The value is not shown, because it could be a password.
        const advice = attributeAdvice(key, rule);
        // An installed agent may have more parameters than the built-in type of its name.
        if (advice === '' && entryIn(RESOURCES, name) === rule) continue;
        this.warn(at, `is not an attribute of <${name}>, and is only passed on to programs${advice}`);
      }
    }
  }

  /** Returns the rule of a resource. */
  private otherElement({ name, origin }: ClusterElement, parent: string, rule: ElementRule): ElementRule | undefined {
    const builtIn = rule.hasResources && entryIn(RESOURCES, name);
    if (builtIn) return builtIn;
    // The names of resource types are short and alike, so only the long ones give a suggestion.
    const types = rule.hasResources ? ['service', 'script'] : [];
    const meant = similarName(name, [...Object.keys(rule.children ?? {}), ...types]);
    const places = RULES.flatMap((one) => (one.name === name && one.parent !== '' ? one.parent : []));
    if (meant === undefined && places.length === 0) {
      if (rule.hasResources) return AGENT_RESOURCE;
      // Other programs keep their own elements in <cluster>.
      if (rule === CLUSTER) return undefined;
    }
    const advice = places.length > 0 ? placeAdvice(places) : meant === undefined ? '' : `; did you mean <${meant}>?`;
    const text = `is not an element of <${parent}>, and is only passed on to programs${advice}`;
    this.warn({ origin, key: name }, text, meant?.startsWith('clusternode') ? 'nodelist.node' : undefined);
    return undefined;
  }

  private warn(...warning: Parameters<Report['warn']>): void {
    this.warnings++;
    this.report.warn(...warning);
  }
}

function similarName(name: string, known: readonly string[]): string | undefined {
  const letters = (text: string): string => [...normalizeName(text)].sort().join('');
  const own = letters(name);
  return known.find((one) => letters(one) === own) ?? nearest(name.toLowerCase(), known, name.length < 5 ? 1 : 2);
}

function placeAdvice(elements: readonly string[]): string {
  return `; it belongs in ${[...new Set(elements)].map((name) => `<${name}>`).join(' or ')}`;
}

function attributeAdvice(key: string, { attributes = {}, hasResources }: ElementRule): string {
  const known = Object.keys(attributes);
  const meant = similarName(key, known);
  if (meant !== undefined) return `; did you mean "${meant}"?`;
  if (hasResources) return '';
  const places = RULES.filter(({ rule }) => entryIn(rule.attributes, key) !== undefined).map(({ name }) => name);
  if (places.length > 0 && places.length <= 2) return placeAdvice(places);
  const related = meantWord(key, known) ?? known.find((one) => key.endsWith(`_${one}`));
  return related === undefined ? '' : `; did you mean "${related}"?`;
}

function valueAdvice(value: string, rule: ValueRule): string | undefined {
  if (rule === 'text' || value === '') return undefined;
  if (rule === 'number') return /^[-+]?\d+$/.test(value) ? undefined : 'should be a whole number';
  if (rule.includes(value)) return undefined;
  const meant = meantWord(value, rule);
  return `should be one of ${rule.join(', ')}${meant === undefined ? '' : `; did you mean "${meant}"?`}`;
}
