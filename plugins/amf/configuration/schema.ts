import { CLUSTER, type Directive, type EntityClass } from './directives.js';
import { UNLIMITED } from './types.js';

type Schema = Readonly<Record<string, unknown>>;

const NUMBER = { type: 'integer', minimum: 0 };
const LIST = { type: 'array', items: { type: ['string', 'number'] } };

/** The JSON Schema of the plain format, for completion and validation in editors. */
export function configurationSchema(): object {
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: 'Availability Management Framework configuration',
    ...schemaOf(CLUSTER),
  };
}

function schemaOf(of: EntityClass): Schema {
  const own = of.directives.filter(({ key }) => !of.children.some(({ plural }) => plural === key));
  const properties = Object.fromEntries([
    ...own.map((directive) => [directive.key, settingSchema(directive)]),
    ...of.children.map((child) => [child.plural, entitiesSchema(child)]),
    ...shortForms(of),
  ]);
  return { type: 'object', properties, additionalProperties: false };
}

/** Entities by name. An entity that has only its first setting may be written as that value. */
function entitiesSchema(of: EntityClass): Schema {
  const [first] = of.directives;
  const plain = first === undefined || of.children.length > 0 ? [] : [settingSchema(first)];
  const whole = schemaOf(of);
  const description = `by name${of.amf === undefined ? '' : ` (${of.amf})`}`;
  return { type: 'object', description, additionalProperties: plain.length > 0 ? { anyOf: [whole, ...plain] } : whole };
}

/** Shorthands with which a small configuration omits a level. */
function shortForms(of: EntityClass): (readonly [string, Schema])[] {
  if (of.name === 'cluster')
    return [
      ['$schema', { type: 'string' }],
      ['name', { type: 'string' }],
    ];
  const group = of.name === 'application' ? of.children.find(({ name }) => name === 'group')! : of;
  if (group.name !== 'group') return [];
  const component = group.children[0]!.children[0]!;
  const nodes = { ...LIST, description: 'a unit on each of these, instead of units' };
  const settings = of === group ? [] : group.directives.map((one) => [one.key, settingSchema(one)] as const);
  return [...settings, ['nodes', nodes], [component.plural, entitiesSchema(component)]];
}

function settingSchema({ kind, initial, text, amf }: Directive): Schema {
  const description = amf === undefined ? text : `${text} (${amf})`;
  const isPlain = typeof initial === 'string' || typeof initial === 'number' || typeof initial === 'boolean';
  const schema = { description, ...(isPlain && initial !== '' && initial !== UNLIMITED && { default: initial }) };
  if (typeof kind === 'object') return { ...schema, enum: kind };
  const kinds: Readonly<Record<typeof kind, Schema>> = {
    text: { type: 'string' },
    words: { anyOf: [{ type: 'string' }, LIST] },
    list: { anyOf: [{ type: 'string' }, { type: 'number' }, LIST] },
    pairs: { anyOf: [{ type: 'object', additionalProperties: { type: ['string', 'number'] } }, LIST] },
    flag: { type: 'boolean' },
    count: NUMBER,
    milliseconds: { ...NUMBER, maximum: 2 ** 31 - 1 },
  };
  return { ...schema, ...kinds[kind] };
}
