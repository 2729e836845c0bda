/** The kind of `maxmemory`: a size, or `auto` for what fits the container or machine. */
import { fittingMaxmemory } from '../advice.js';
import { type Directive, type DirectiveFacts, Refusal } from '../directive.js';
import { machineMemory } from '../machine-memory.js';
import { ANY_SIZE, memory, type NumberNatural } from './scalar.js';

type Size = number | bigint;
type Limit = Size | { readonly autoBytes: number };

const isAuto = (limit: Limit) => typeof limit === 'object';
const sizeOf = (limit: Limit): Size => (isAuto(limit) ? limit.autoBytes : limit);

export function memoryLimit(facts: DirectiveFacts): Directive<Limit, number, NumberNatural> {
  const { kind } = memory(ANY_SIZE, 0, facts);
  return {
    ...facts,
    default: 0,
    kind: {
      ...kind,
      parse: (args, context) =>
        args[0]!.toLowerCase() === 'auto'
          ? autoLimit()
          : kind.parse(args, { ...context, current: sizeOf(context.current) }),
      format: (limit) => kind.format(sizeOf(limit)),
      rewrite: (limit, fallback) =>
        isAuto(limit) ? [{ text: 'auto', isNeeded: true }] : kind.rewrite(limit, sizeOf(fallback)),
      equal: (a, b) => sizeOf(a) === sizeOf(b),
      toValue: (limit) => kind.toValue(sizeOf(limit)),
    },
  };
}

function autoLimit(): Limit | Refusal {
  const autoBytes = fittingMaxmemory(machineMemory().usableBytes);
  if (Number.isFinite(autoBytes)) return { autoBytes };
  return new Refusal("'auto' needs the size of the memory, which the system does not report");
}
