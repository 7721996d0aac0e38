import { assignment, section, type Assignment, type Section } from '../directive-tree.js';
import type { Attribute, ClusterElement } from './element.js';

/** Converts an element to a section whose keys are its attributes. */
export function copied({ name, origin, attributes }: ClusterElement, as = name): Section {
  return section(as, origin, assignmentsOf(attributes));
}

export function assignmentsOf(attributes: ClusterElement['attributes']): Assignment[] {
  return [...attributes].map(([key, { value, origin }]) => assignment(key, value, origin));
}

/** The assignment for an attribute, if the attribute is present. */
export function keyed(key: string, attribute: Attribute | undefined): Assignment[] {
  return attribute === undefined ? [] : [assignment(key, attribute.value, attribute.origin)];
}
