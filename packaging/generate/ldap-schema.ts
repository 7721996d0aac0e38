import { createHash } from 'node:crypto';
import { ATTRIBUTE_NUMBERS, ELEMENT_NUMBERS, SUITE_OID } from '../../core/daemon/config/ldap/assigned-numbers.js';
import { ELEMENT_CLASSES } from '../../core/daemon/config/ldap/classes.js';
import { ATTRIBUTE, ELEMENT, ENTRY_CLASS, POSITION, ldapNameOf } from '../../core/daemon/config/ldap/names.js';

/** An object identifier that is derived from a UUID needs no registration (ITU-T X.667). */
const OWN_OID = '2.25.10079929596018845035636865715462256778';
const Arc = { ATTRIBUTE_TYPES: 1, OBJECT_CLASSES: 2 } as const;
const SYNTAX = 'SYNTAX 1.3.6.1.4.1.1466.115.121.1';
const AGENT_CLASS = 'choraleAgent';
/** The suite's example directory has these earlier names of three classes. */
const EARLIER_CLASSES = { rhcsNode: 'clusternode', rhcsFenceMethod: 'method', rhcsFenceAgent: 'device' };
const HEADER = "# The LDAP schema of cluster.conf. Chorale's build generates this file.";

/** Without an assigned number, the name gives one, so that it stays the same when the table grows. */
function definition(arc: number, name: string, properties: string, assigned?: number): string {
  const derived = createHash('sha256').update(name).digest().readUInt32BE() >>> 1;
  return `( ${assigned === undefined ? OWN_OID : SUITE_OID}.${arc}.${assigned ?? derived} NAME '${name}' ${properties} )`;
}

/** Every server has the type `name`. */
const withoutName = (attributes: Iterable<string>): string[] =>
  [...new Set(attributes)].filter((name) => name !== 'name');

function attributeTypes(): string[] {
  const listed = [...ELEMENT_CLASSES.values()].flatMap(({ attributes }) => [...attributes]);
  const text = `EQUALITY caseExactIA5Match ${SYNTAX}.26 SINGLE-VALUE`;
  return [
    definition(Arc.ATTRIBUTE_TYPES, POSITION, `EQUALITY integerMatch ${SYNTAX}.27 SINGLE-VALUE`),
    definition(Arc.ATTRIBUTE_TYPES, ELEMENT, `EQUALITY caseExactMatch ${SYNTAX}.15 SINGLE-VALUE`),
    definition(Arc.ATTRIBUTE_TYPES, ATTRIBUTE, `EQUALITY caseExactMatch ${SYNTAX}.15`),
    ...withoutName([...ATTRIBUTE_NUMBERS.keys(), ...listed]).map((name) =>
      definition(Arc.ATTRIBUTE_TYPES, ldapNameOf(name), text, ATTRIBUTE_NUMBERS.get(name)),
    ),
  ];
}

function objectClass(name: string, parent: string, types: readonly string[], assigned?: number): string {
  const allowed = types.length === 0 ? '' : ` MAY ( ${types.join(' $ ')} )`;
  return definition(Arc.OBJECT_CLASSES, name, `SUP ${parent} STRUCTURAL${allowed}`, assigned);
}

function objectClasses(): string[] {
  return [
    // The suite's directories use this class of Red Hat's LDAP server, which OpenLDAP lacks.
    "( 2.16.840.1.113730.3.2.104 NAME 'nsContainer' SUP top STRUCTURAL MAY cn )",
    objectClass(ENTRY_CLASS, 'top', ['cn', 'name', POSITION, ELEMENT, ATTRIBUTE]),
    objectClass(AGENT_CLASS, ENTRY_CLASS, withoutName(ATTRIBUTE_NUMBERS.keys()).map(ldapNameOf)),
    ...[...ELEMENT_CLASSES].map(([name, { attributes, hasParameters }]) =>
      objectClass(
        ldapNameOf(name),
        hasParameters ? AGENT_CLASS : ENTRY_CLASS,
        withoutName(attributes).map(ldapNameOf),
        ELEMENT_NUMBERS.get(name),
      ),
    ),
    ...Object.entries(EARLIER_CLASSES).map(([name, element]) => objectClass(name, ldapNameOf(element), [])),
  ];
}

/** Both formats continue a line on an indented one. LDIF removes the first space of the indentation. */
function schemaText(head: readonly string[], typePrefix: string, classPrefix: string): string {
  const lines = [
    ...attributeTypes().map((one) => `${typePrefix} ${one}`),
    ...objectClasses().map((one) => `${classPrefix} ${one}`),
  ];
  return [HEADER, ...head, ...lines.map((line) => line.replace(/(?=.{110})(.{1,108}) /g, '$1\n  ')), ''].join('\n');
}

/** For `include` in slapd.conf. */
export const slapdSchema = (): string => schemaText([], 'attributetype', 'objectclass');

/** For slapd's `cn=config`. */
export function slapdSchemaLdif(): string {
  const head = ['dn: cn=cluster,cn=schema,cn=config', 'objectClass: olcSchemaConfig', 'cn: cluster'];
  return schemaText(head, 'olcAttributeTypes:', 'olcObjectClasses:');
}
