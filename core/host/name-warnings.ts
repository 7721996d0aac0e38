/** The status warnings about services that are confused by their ids. */
import { USER_SERVICE_IDS_TEXT } from '../base/service-table.js';

type Service = { readonly id: number; readonly name: string };

export const SHARED_ID_REMEDY = `give one of them a free id from ${USER_SERVICE_IDS_TEXT}, or unload it`;

export function sharedIdWarning({ id, name }: Service, nodeId: number, others: string): string {
  return `service ${name} has id ${id} on node ${nodeId}, like ${others}; they share no calls and no state, and no node can run both: ${SHARED_ID_REMEDY}`;
}

export function otherIdWarning({ id, name }: Service, nodeId: number, others: string): string {
  return `service ${name} has id ${id} on node ${nodeId}, but ${others}; these copies share no calls and no state: use one id on all nodes`;
}

export function leftStateWarning({ id, name }: Service, other: string, isIdKnown: boolean, path: string): string {
  const which = isIdKnown ? `had its id ${id}` : 'is not loaded';
  return (
    `service ${name} does not use the state of service ${other}, which ${which}: follow "Renaming a service" in the manual, ` +
    `or load ${other} with an id of its own, or move ${path} elsewhere`
  );
}
