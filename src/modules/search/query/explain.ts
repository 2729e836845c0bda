/** Formats a query tree for FT.EXPLAIN. */
import { textOf } from '../value.js';
import { type Bound, childrenOf, type Node, type Query } from './tree.js';

const TITLES = {
  all: '<WILDCARD>',
  none: '<empty>',
  and: 'INTERSECT',
  or: 'UNION',
  phrase: 'EXACT',
  not: 'NOT',
  optional: 'OPTIONAL',
  keys: 'IDS',
};

export function explain({ root, knn }: Query): string[] {
  if (knn === undefined) return linesOf(root, '');
  const { field, name } = knn.clause;
  return [
    'VECTOR {',
    ...linesOf(root, '  '),
    `} => {K=${knn.k} nearest vectors in @${field.spec.name}, yields distance as \`${name}\`}`,
  ];
}

function linesOf(node: Node, indent: string, lines: string[] = []): string[] {
  const children = childrenOf(node);
  const weight = node.weight === undefined ? '' : ` => {$weight: ${node.weight};}`;
  lines.push(indent + titleOf(node) + (children.length > 0 ? ' {' : weight));
  for (const child of children) linesOf(child, `${indent}  `, lines);
  if (children.length > 0) lines.push(`${indent}}${weight}`);
  return lines;
}

function titleOf(node: Node): string {
  const field = 'field' in node ? `@${node.field.spec.name}` : '';
  const number = ({ value }: Bound) => (Number.isFinite(value) ? value.toFixed(6) : textOf(value));
  const sign = ({ isOpen }: Bound) => (isOpen ? '<' : '<=');
  switch (node.kind) {
    case 'word':
      return node.text;
    case 'glob':
      return `WILDCARD{${node.text}}`;
    case 'fuzzy':
      return `FUZZY{${node.text}}`;
    case 'in':
      return `@${node.fields.map(({ spec }) => spec.name).join('|')}:`;
    case 'tags':
      return `TAG:${field}`;
    case 'range':
      return `NUMERIC {${number(node.min)} ${sign(node.min)} ${field} ${sign(node.max)} ${number(node.max)}}`;
    case 'circle':
      return `GEO ${field}:{${node.centre} --> ${node.metres} m}`;
    case 'shape':
      return `GEOSHAPE{${field} ${node.relation}}`;
    case 'missing':
      return `ISMISSING{${field}}`;
    case 'near':
      return `VECTOR {vectors within ${node.radius} in @${node.clause.field.spec.name}}`;
    default:
      return TITLES[node.kind];
  }
}
