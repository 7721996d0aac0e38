import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import { checkParameters } from '../agents/validation.js';
import { quoted, type Findings } from './findings.js';
import { POLICY_ATTRIBUTES, typeKeyOf, type ResourceType, type ResourceTypes } from './resource-type.js';

/** The attributes that belong to a place in a tree. */
export const PLACE_ATTRIBUTES = [
  ...['__independent_subtree', '__max_restarts', '__restart_expire_time'],
  ...['__enforce_timeouts', '__keep_processes', '__max_failures', '__failure_expire_time'],
];

/** A resource as `<resources>` or a tree defines it. */
export interface Definition {
  readonly id: string;
  readonly element: ClusterElement;
  readonly type: ResourceType;
  /** With defaults, but without inherited values. */
  readonly values: Readonly<Record<string, string>>;
  /** Its element in `<resource-defaults>`. */
  readonly defaults: ClusterElement | undefined;
}

/** The resources of a configuration, and the rules between them. */
export class Definitions {
  private readonly defaults = new Map<string, ClusterElement>();
  /** By id; undefined for an invalid one. */
  private readonly globals = new Map<string, Definition | undefined>();
  /** By type, attribute and value. */
  private readonly uniqueValues = new Map<string, ClusterElement>();

  constructor(
    rm: readonly ClusterElement[],
    private readonly types: ResourceTypes,
    private readonly findings: Findings,
  ) {
    for (const element of childrenOf(rm, 'resource-defaults').flatMap(([, , children]) => children))
      this.addDefaults(element);
    for (const element of childrenOf(rm, 'resources').flatMap(([, , children]) => children)) this.addGlobal(element);
  }

  /** The resource that an element of a tree defines or refers to; undefined after an error. */
  of(element: ClusterElement): Definition | undefined {
    const [type, { ref }] = element;
    if (ref === undefined) return this.define(element);
    const id = `${type}:${ref.trim()}`;
    if (this.globals.has(id)) {
      const definition = this.globals.get(id);
      // Configuration tools repeat attributes beside the reference.
      const repeated = Object.keys(element[1]).filter((name) => definition?.values[name] === element[1][name]);
      for (const name of Object.keys(element[1]))
        if (![...PLACE_ATTRIBUTES, ...repeated, 'ref'].includes(name))
          this.findings.warn(element, `the attribute ${name} is ignored beside ref: set it in <resources>`);
      return definition;
    }
    const hint =
      this.findings.suggest(id, this.globals.keys()).replace(` ${type}:`, ' ') ||
      ': define it there, or correct the reference';
    return this.findings.error(element, `<resources> has no ${type} ${quoted(ref)}${hint}`);
  }

  private addDefaults(element: ClusterElement): void {
    const type = this.types.get(typeKeyOf(element));
    if (typeof type !== 'object') return this.findings.warn(element, 'these defaults are ignored: the type is unknown');
    const names = type.parameters.filter(({ primary, unique }) => !primary && !unique).map(({ name }) => name);
    this.findings.warnOfUnknown(element, [...names, ...PLACE_ATTRIBUTES, 'agent']);
    this.defaults.set(typeKeyOf(element), element);
  }

  private addGlobal(element: ClusterElement): void {
    const [type, attributes, children] = element;
    const definition = this.define(element);
    const id = definition?.id ?? `${type}:${(attributes['name'] ?? attributes['address'] ?? '').trim()}`;
    if (!this.globals.has(id)) this.globals.set(id, definition);
    for (const child of children)
      if (child[0] !== 'action') this.findings.warn(child, 'a child in <resources> is ignored: nest it in a service');
  }

  private define(element: ClusterElement): Definition | undefined {
    const { findings } = this;
    const [name, attributes] = element;
    const key = typeKeyOf(element);
    const type =
      this.types.get(key) ?? `no agent is known for ${quoted(key)}${findings.suggest(key, this.types.keys())}`;
    if (typeof type === 'string') return findings.error(element, type);
    const errors = findings.errorCount;
    const defaults = this.defaults.get(key);
    const values = new Map<string, string>();
    for (const { name: attribute, primary, required, unique, inherit, default: defaultValue } of type.parameters) {
      const isKey = primary === true || unique === true;
      const fallback = isKey || inherit !== undefined ? undefined : defaultValue;
      const value = (attributes[attribute] ?? (isKey ? undefined : defaults?.[1][attribute]) ?? fallback)?.trim() ?? '';
      if (value !== '') values.set(attribute, value);
      else if (primary || (required && inherit === undefined))
        findings.error(element, `add the attribute ${attribute}`);
      if (value !== '' && isKey) this.claim(element, attribute, value);
    }
    const primary = type.parameters.find((parameter) => parameter.primary)?.name;
    if (primary === undefined)
      return findings.error(element, 'its agent marks no parameter as primary: correct the metadata');
    const known = [...type.parameters.map((parameter) => parameter.name), ...PLACE_ATTRIBUTES];
    if (name === 'ocf') known.push('agent');
    if (name === 'service' || name === 'vm') known.push(...POLICY_ATTRIBUTES, 'retry', 'fence_on_stop_failure');
    findings.warnOfUnknown(element, known);
    if (findings.errorCount > errors) return undefined;
    const definition = {
      id: `${name}:${values.get(primary)}`,
      element,
      type,
      values: Object.fromEntries(values),
      defaults,
    };
    checkParameters(definition, findings);
    return findings.errorCount > errors ? undefined : definition;
  }

  private claim(element: ClusterElement, attribute: string, value: string): void {
    const key = JSON.stringify([element[0], attribute, element[0] === 'ip' ? value.split('/')[0] : value]);
    const other = this.uniqueValues.get(key);
    if (other === undefined) return void this.uniqueValues.set(key, element);
    const remedy = 'change one, or define the resource once in <resources> and use ref';
    this.findings.error(
      element,
      `the ${element[0]} ${this.findings.place(other)} has the same ${attribute}: ${remedy}`,
    );
  }
}
