/** An element of cluster.conf: its attributes in the order of the file, and the elements inside. The root is `cluster`. */
export type ClusterElement = readonly [
  name: string,
  attributes: Readonly<Record<string, string>>,
  children: readonly ClusterElement[],
];

/** The capability `cluster-conf`. */
export interface ClusterConf {
  /** The configuration in use. A corosync.conf is translated into the elements of cluster.conf. */
  read(): ClusterElement;
}

/** The cmap key that holds cluster.conf as JSON. It is missing on a node that has a corosync.conf. */
export const CLUSTER_DOCUMENT_KEY = 'cluster.document';

/** The cmap key that holds the line of each element in cluster.conf's `<rm>`, for error messages. It is missing without resources. */
export const CLUSTER_LINES_KEY = 'cluster.document_lines';

/** The cmap key that holds the `fencing` section of a corosync.conf, as the equivalent elements of cluster.conf. */
export const FENCING_DOCUMENT_KEY = 'fencing.document';

/** Parses the value of either key. Throws an Error that names the invalid element. */
export function parseClusterDocument(json: string): ClusterElement {
  let root: unknown;
  try {
    root = JSON.parse(json);
  } catch (error) {
    throw new Error(`the document of the cluster is not valid JSON: ${(error as Error).message}`, { cause: error });
  }
  check(root, 'the root');
  if (root[0] !== 'cluster') throw new Error(`the root of the document is "${root[0]}", not "cluster"`);
  return root;
}

/** The children of these elements that have the given name. */
export function childrenOf(parents: readonly ClusterElement[], name: string): readonly ClusterElement[] {
  return parents.flatMap(([, , children]) => children.filter((child) => child[0] === name));
}

function check(value: unknown, where: string): asserts value is ClusterElement {
  if (!Array.isArray(value) || value.length !== 3) {
    throw new Error(`${where} of the document is not an element: expected [name, attributes, children]`);
  }
  const [name, attributes, children] = value as unknown[];
  if (!isText(name) || name === '') throw new Error(`${where} of the document has no name`);
  if (typeof attributes !== 'object' || attributes === null || Array.isArray(attributes)) {
    throw new Error(`"${name}" in the document has no attributes: give an object, {} for none`);
  }
  for (const [key, text] of Object.entries(attributes)) {
    if (!isText(text)) throw new Error(`"${key}" of "${name}" in the document is ${JSON.stringify(text)}: give text`);
  }
  if (!Array.isArray(children)) throw new Error(`"${name}" in the document has no list of elements: give [] for none`);
  for (const child of children) check(child, `an element in "${name}"`);
}

/** C programs would truncate a string at a NUL. */
function isText(value: unknown): value is string {
  return typeof value === 'string' && !value.includes('\0');
}
