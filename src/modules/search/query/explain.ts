/** Formats a query tree for FT.EXPLAIN, in the layout of Redis. */
import { type Field, TextField } from '../indexing/fields.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { soundOf, stemOf } from '../text/languages.js';
import { unescaped } from '../text/words.js';
import { textOf } from '../value.js';
import { type Bound, childrenOf, type Node, type Query, type QueryOptions } from './tree.js';

/** What is needed to show the expansions of a word. */
interface Context {
  readonly index: SearchIndex;
  readonly options: QueryOptions;
}

/** What a node inherits from its ancestors. */
interface Scope {
  readonly indent: string;
  readonly context?: Context | undefined;
  readonly fields?: readonly Field[];
  readonly phonetic?: boolean | undefined;
}

const TITLES = {
  all: '<WILDCARD>',
  none: '<empty>',
  and: 'INTERSECT ',
  or: 'UNION ',
  phrase: 'EXACT ',
  not: 'NOT',
  optional: 'OPTIONAL',
  keys: 'IDS',
};

export function explain({ root, knn }: Query, context?: Context): string[] {
  if (knn === undefined) return linesOf(root, { indent: '', context });
  const { field, name } = knn.clause;
  return [
    'VECTOR {',
    ...linesOf(root, { indent: '  ', context }),
    `} => {K=${knn.k} nearest vectors in @${field.spec.name}, yields distance as \`${name}\`}`,
  ];
}

function linesOf(node: Node, outer: Scope, lines: string[] = []): string[] {
  const scope = { ...outer, phonetic: node.phonetic ?? outer.phonetic };
  const { indent, fields } = scope;
  if (node.kind === 'in') {
    const { kind: _, child, fields: named, ...attributes } = node;
    const both = fields?.filter((field) => named.includes(field)) ?? named;
    return linesOf({ ...attributes, ...child }, { ...scope, fields: both }, lines);
  }
  const names = fields && `@${fields.map(({ spec }) => spec.name).join('|') || 'NULL'}:`;
  const start = indent + (names ?? '');
  const expansions = expansionsOf(node, scope);
  const children = childrenOf(node);
  if (expansions.length > 0) {
    lines.push(`${start}UNION {`, `  ${start}${titleOf(node)}`);
    for (const text of expansions) lines.push(`  ${start}${text}(expanded)`);
  } else if (children.length > 0) {
    lines.push(`${start}${titleOf(node)}{`);
    const context = node.kind === 'tags' ? undefined : scope.context;
    for (const child of children)
      linesOf(child, { ...scope, context, indent: `${indent}  ` }, lines);
  } else {
    lines.push(start + titleOf(node) + attributesOf(node));
    return lines;
  }
  lines.push(`${indent}}${attributesOf(node)}`);
  return lines;
}

/** The stem (+), phonetic code (<) and synonym groups (~) that a word also matches. */
function expansionsOf(node: Node, { context, fields, phonetic }: Scope): string[] {
  if (node.kind !== 'word' || node.isExact || !context || context.options.isVerbatim) return [];
  const { index, options } = context;
  const { text } = node;
  const texts = (fields ?? index.fields).filter((field) => field instanceof TextField);
  const expands = (by: string) => [by, 'DEFAULT'].includes(options.expander);
  const found: string[] = [];
  if (
    expands('SBSTEM') &&
    /\D/.test(text) &&
    texts.some(({ spec }) => !spec.options.has('NOSTEM'))
  ) {
    const stem = `+${stemOf(text, options.language ?? index.definition.language)}`;
    found.push(stem);
    if (stem !== `+${text}`) found.push(stem.slice(1));
  }
  if (
    expands('PHONETIC') &&
    phonetic !== false &&
    texts.some(({ spec }) => spec.options.has('PHONETIC'))
  )
    found.push(`<${soundOf(text)}`);
  if (expands('SYNONYM'))
    for (const group of index.definition.synonyms.get(text) ?? []) found.push(`~${group}`);
  return found;
}

function attributesOf({ weight = 1, slop = -1, inOrder = false }: Node): string {
  const shown =
    (weight === 1 ? '' : ` $weight: ${weight};`) +
    (slop < 0 ? '' : ` $slop: ${slop};`) +
    (slop < 0 && !inOrder ? '' : ` $inorder: ${inOrder};`);
  return shown && ` => {${shown} }`;
}

function globTitle(glob: string, isAffix = false): string {
  const shape = glob.replace(/\\./gs, '_');
  const affix = shape[0] !== '*' ? 'PREFIX' : shape.endsWith('*') ? 'INFIX' : 'SUFFIX';
  return `${isAffix ? affix : 'WILDCARD'}{${unescaped(glob)}}`;
}

function titleOf(node: Exclude<Node, { kind: 'in' }>): string {
  const field = 'field' in node ? `@${node.field.spec.name}` : '';
  const number = ({ value }: Bound) => (Number.isFinite(value) ? value.toFixed(6) : textOf(value));
  const sign = ({ isOpen }: Bound) => (isOpen ? '<' : '<=');
  switch (node.kind) {
    case 'word':
      return node.text || '""';
    case 'glob':
      return globTitle(node.text, node.isAffix);
    case 'fuzzy':
      return `FUZZY{${node.text}}`;
    case 'tags':
      return `TAG:${field} `;
    case 'range':
      return `NUMERIC {${number(node.min)} ${sign(node.min)} ${field} ${sign(node.max)} ${number(node.max)}}`;
    case 'circle':
      return `GEO ${field}:{${node.centre} --> ${node.metres} m}`;
    case 'shape':
      return `GEOSHAPE{${field} ${node.relation}}`;
    case 'missing':
      return `ISMISSING{${node.field.spec.name}}`;
    case 'near':
      return `VECTOR {vectors within ${node.radius} in @${node.clause.field.spec.name}}`;
    default:
      return TITLES[node.kind];
  }
}
