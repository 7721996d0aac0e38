import type { ClusterElement } from 'chorale/sdk/engine';

/** `simple` is libccs's built-in query language; `xpath` is for programs that set `fullxpath`. */
export type Language = 'simple' | 'xpath';
/** `one` is for `ccs_get`, `list` for `ccs_get_list`. */
export type Mode = 'one' | 'list';

const NAME = String.raw`(?![\d.-])[^\s/@*:=()[\]|"']+`;

const SIMPLE_STEP = String.raw`/(?:${NAME}(?:\[(?:\d+|@${NAME}="[^"]*")\])?|child::\*\[\d+\])`;
const SIMPLE: Readonly<Record<Mode, RegExp>> = {
  one: new RegExp(String.raw`^(?:${SIMPLE_STEP})+/(?:@${NAME}|child::\*\[\d+\])$`),
  list: new RegExp(String.raw`^(?:${SIMPLE_STEP})+/(?:@\*|child::\*)$`),
};

const PREDICATE = String.raw`\[(?:(\d+)|(last\(\))|@(${NAME})(?:=(?:"([^"]*)"|'([^']*)'))?)\]`;
const PREDICATES = new RegExp(PREDICATE, 'g');
const ELEMENTS = String.raw`(?:child::)?(?<name>\*|${NAME})(?<predicates>(?:${PREDICATE})*)`;
const STEPS = new RegExp(String.raw`(?<slashes>//?)(?:@(?<attribute>\*|${NAME})$|${ELEMENTS})`, 'gy');

interface Step {
  /** `//` also searches all descendants. */
  readonly slashes: string;
  /** Only in the last step; `*` selects all attributes. */
  readonly attribute?: string;
  /** `*` is any element. */
  readonly name: string;
  readonly predicates: string;
}

/** All results of a query in document order; undefined if the query is not valid in the language. */
export function valuesOf(
  root: ClusterElement,
  query: string,
  { language, mode }: { readonly language: Language; readonly mode: Mode },
): readonly string[] | undefined {
  const isSimple = language === 'simple';
  if (isSimple && !SIMPLE[mode].test(query)) return undefined;
  const steps = [...query.matchAll(STEPS)];
  if (steps.length === 0 || steps.map(([text]) => text).join('') !== query) return undefined;

  let elements: readonly ClusterElement[] = [['', {}, [root]]];
  for (const { groups } of steps) {
    const { slashes, attribute, name, predicates } = groups as unknown as Step;
    // The simple language follows only the first match, even if another would lead to a value.
    if (isSimple) elements = elements.slice(0, 1);
    if (slashes === '//') elements = [...new Set(elements.flatMap(withAllBelow))];
    if (attribute !== undefined) return elements.flatMap((element) => attributesOf(element, attribute));
    elements = elements.flatMap(([, , children]) => {
      const named = children.filter((child) => name === '*' || name === child[0]);
      return [...predicates.matchAll(PREDICATES)].reduce(narrow, named);
    });
  }
  // Elements have no text, but scripts test for one by whether its query succeeds.
  return elements.map(([name]) => (query.includes('child::*') ? `${name}=` : ''));
}

/** Ignores inherited properties such as `constructor`. */
export function attributeOf([, attributes]: ClusterElement, name: string): string | undefined {
  return Object.hasOwn(attributes, name) ? attributes[name] : undefined;
}

function attributesOf(element: ClusterElement, name: string): readonly string[] {
  if (name === '*') return Object.entries(element[1]).map(([key, value]) => `${key}=${value}`);
  const value = attributeOf(element, name);
  return value === undefined ? [] : [value];
}

function narrow(elements: ClusterElement[], predicate: RegExpExecArray): ClusterElement[] {
  const [, position, last, attribute, quoted, apostrophed] = predicate;
  if (position !== undefined) return elements.filter((_, i) => i + 1 === Number(position));
  if (last !== undefined) return elements.slice(-1);
  const wanted = quoted ?? apostrophed;
  return elements.filter((element) => {
    const value = attributeOf(element, attribute!);
    return value !== undefined && (wanted === undefined || value === wanted);
  });
}

function withAllBelow(element: ClusterElement): readonly ClusterElement[] {
  return [element, ...element[2].flatMap(withAllBelow)];
}
