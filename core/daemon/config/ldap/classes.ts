import { AGENT_RESOURCE, CLUSTER, RESOURCES, rulesFrom } from '../cluster-conf/schema.js';
import { ATTRIBUTE_NUMBERS, ELEMENT_NUMBERS } from './assigned-numbers.js';

/** The object class of all elements with one name. */
export interface ElementClass {
  readonly attributes: ReadonlySet<string>;
  /** It also allows every attribute with an assigned number, because the parameters of the suite's agents are among them. */
  readonly hasParameters: boolean;
}

const RULES = Object.entries({ cluster: CLUSTER, ...RESOURCES }).flatMap(([name, rule]) => rulesFrom(name, rule));

function classOf(name: string): ElementClass {
  const listed = RULES.filter((one) => one.name === name).map(({ rule }) => rule);
  const rules = listed.length > 0 ? listed : [AGENT_RESOURCE];
  return {
    attributes: new Set(rules.flatMap(({ attributes = {} }) => Object.keys(attributes))),
    hasParameters: Object.hasOwn(RESOURCES, name) || rules.some(({ hasParameters }) => hasParameters),
  };
}

/** By the name of the element. */
export const ELEMENT_CLASSES: ReadonlyMap<string, ElementClass> = new Map(
  [...ELEMENT_NUMBERS.keys(), ...RULES.map(({ name }) => name)].map((name) => [name, classOf(name)]),
);

export function hasAttributeType(element: string, attribute: string): boolean {
  const known = ELEMENT_CLASSES.get(element);
  if (attribute === 'name' || known?.attributes.has(attribute)) return true;
  return known?.hasParameters === true && ATTRIBUTE_NUMBERS.has(attribute);
}
