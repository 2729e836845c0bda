/** The FILTER and GEOFILTER options of FT.SEARCH, which predate ranges in the query syntax. */
import { ReplyError } from '../../../resp/reply-error.js';
import { GeoField, NumericField } from '../indexing/fields.js';
import { boundOf, circleOf } from '../query/clauses.js';
import type { Node } from '../query/tree.js';
import { numberOf } from '../value.js';
import type { Request } from './request.js';

/** Builds the node. It is called after all options are parsed, because it depends on DIALECT. */
export type Filter = () => Node;

export function numericFilter(request: Request): Filter {
  const [name, ...bounds] = argumentsOf(request, 'FILTER', 3);
  return () => {
    const [min, max] = ['lower', 'upper'].map((end, i) => {
      const text = orZero(request, bounds[i]);
      if (Number.isNaN(numberOf(text.replace(/^\(/, ''))))
        throw new ReplyError(`Bad ${end} range: ${text}`);
      return boundOf(text);
    });
    const field = request.index.field(name);
    return field instanceof NumericField
      ? { kind: 'range', field, min, max }
      : unusable(request, name, 'numeric');
  };
}

export function geoFilter(request: Request): Filter {
  const [name, ...circle] = argumentsOf(request, 'GEOFILTER', 5);
  return () => {
    const numbers = ['lon', 'lat', 'radius'].map((part, i) => {
      const text = orZero(request, circle[i]);
      if (Number.isNaN(numberOf(text)))
        throw new ReplyError(
          `Bad arguments for <${part}>: Could not convert argument to expected type`,
        );
      return text;
    });
    if (!/^(m|km|mi|ft)$/i.test(circle[3]))
      throw new ReplyError(`Unknown distance unit ${circle[3]}`);
    const field = request.index.field(name);
    return field instanceof GeoField
      ? circleOf(field, [...numbers, circle[3]])
      : unusable(request, name, 'geo');
  };
}

function argumentsOf({ tokens }: Request, option: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => {
    if (!tokens.hasNext) throw new ReplyError(`${option} requires ${count} arguments`);
    return i === 0 ? tokens.property() : tokens.text();
  });
}

/** Dialect 1 reads an empty string as 0. */
function orZero({ options }: Request, text: string): string {
  if (text !== '') return text;
  if (options.dialect > 1) throw new ReplyError('Numeric/Geo filter value/s cannot be empty');
  return '0';
}

/** In dialect 1, a field that is unknown or of another type matches nothing, as it does in a query. */
function unusable({ index, options }: Request, name: string, type: string): Node {
  if (options.dialect === 1) return { kind: 'keys', keys: [] };
  throw new ReplyError(
    index.field(name) ? `Field is not a ${type} field, field: ${name}` : `Unknown Field '${name}'`,
  );
}
