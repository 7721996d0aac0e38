import { CLUSTER_DOCUMENT_KEY, FENCING_DOCUMENT_KEY, parseClusterDocument } from './cluster-document.js';
import type { ClusterElement } from './cluster-document.js';
import { attempt } from './errors.js';

/** Replaces a password. Its length is fixed, so that a replay shows what the recorded node showed. */
export const MASK = '***';

const PASSWORD = /pass(wd|word|phrase)?$/i;
const AGENT_SECRET = /^community$|secret(_?key)?$|token$|api_?key$|^hexadecimal_kg$/i;

/** Whether an agent's parameter is a credential. */
export function isSecretParameter(name: string): boolean {
  return PASSWORD.test(name) || AGENT_SECRET.test(name);
}

/** Whether a cmap key holds a document that can have passwords. */
export function isDocumentKey(key: string): boolean {
  return key === CLUSTER_DOCUMENT_KEY || key === FENCING_DOCUMENT_KEY;
}

/** The value of such a key with its passwords masked. A text that is not a document is returned as it is. */
export function withoutPasswords(json: string): string {
  const root = attempt(() => parseClusterDocument(json));
  if (root === undefined) return json;
  const shown = JSON.stringify(masked(root));
  return shown === JSON.stringify(root) ? json : shown;
}

/** Whether a configuration's keys have any. */
export function hasPasswords(entries: readonly { readonly path: string; readonly value: unknown }[]): boolean {
  return entries.some(({ path, value }) => isDocumentKey(path) && withoutPasswords(`${value}`) !== value);
}

function masked([name, attributes, children]: ClusterElement, isResource = false): ClusterElement {
  const isSecret = (key: string): boolean =>
    isResource || name === 'fencedevice' || name === 'device' ? isSecretParameter(key) : PASSWORD.test(key);
  const shown = Object.entries(attributes).map(([key, value]) => [key, isSecret(key) && value !== '' ? MASK : value]);
  return [
    name,
    Object.fromEntries(shown) as ClusterElement[1],
    children.map((child) => masked(child, isResource || name === 'rm')),
  ];
}

/** Masks each occurrence of the secrets in a program's output. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  // A program may trim a value, or strip its quotes.
  const forms = secrets.map((secret) => secret.trim().replace(/^"(.+)"$/, '$1')).filter((secret) => secret !== '');
  return forms.sort((a, b) => b.length - a.length).reduce((rest, secret) => rest.replaceAll(secret, MASK), text);
}
