/** The value of `synchronous-group`, and the directives with which it conflicts. */
import { type GroupSeat, seatText } from '../../../formats/group-seat.js';
import { type Directive, type DirectiveFacts, type Kind, Refusal } from '../directive.js';
import { wordsOf } from './list.js';

/** Other servers' messages and the data files have the name, so it must need no quoting. */
const NAME = /^[\w.-]{1,64}$/;

const GROUP: Kind<GroupSeat | null, GroupSeat | null, GroupSeat | null | string> = {
  title: 'name, seat and size, or ""',
  takesMany: true,
  parse(args) {
    if (args.join('') === '') return null;
    if (args.length !== 3)
      return new Refusal('expected a name, a seat and a size, as in: orders 1 3');
    const [name, seat, size] = args as [string, string, string];
    if (!NAME.test(name))
      return new Refusal("the name must be at most 64 letters, digits, '.', '-' or '_'");
    if (size !== '2' && size !== '3') return new Refusal('the size must be 3 or 2');
    if (!/^[1-3]$/.test(seat) || seat > size)
      return new Refusal(`the seat must be between 1 and ${size}`);
    return { name, seat: Number(seat), size: Number(size) };
  },
  format: seatText,
  rewrite: (group) => (group === null ? [] : [{ text: seatText(group), isNeeded: true }]),
  equal: (a, b) => seatText(a) === seatText(b),
  toValue: (group) => group,
  argumentsOf: (natural) => wordsOf(typeof natural === 'string' ? natural : seatText(natural)),
};

/** Declares a directive that holds a seat in a group. The value is null outside a group. */
export function groupSeat(
  facts: DirectiveFacts,
): Directive<GroupSeat | null, GroupSeat | null, GroupSeat | null | string> {
  return { kind: GROUP, default: null, ...facts };
}

/** The values that a member needs. With the last two at `no`, its data could differ from its master's. */
const MEMBERS_NEED = {
  'cluster-enabled': false,
  'replica-read-only': true,
  'replica-ignore-maxmemory': true,
} as const;

type Needed = keyof typeof MEMBERS_NEED;

/** @returns why a member cannot run with these values */
export function groupConflict(
  values: Readonly<Record<Needed, boolean> & { 'synchronous-group': GroupSeat | null }>,
): string | undefined {
  if (values['synchronous-group'] === null) return undefined;
  const names = Object.keys(MEMBERS_NEED) as Needed[];
  const name = names.find((each) => values[each] !== MEMBERS_NEED[each]);
  return name && `synchronous-group cannot be used with ${name} ${valueText(values[name])}`;
}

/** A member's defaults. A value that is given wins. */
export const MEMBER_DEFAULTS = {
  appendonly: 'yes',
  appendfsync: 'always',
  'aof-timestamp-enabled': 'yes',
};

/** The values with which a member acknowledges only what it has fsynced. */
const DURABLE = {
  appendonly: true,
  appendfsync: 'always',
  'no-appendfsync-on-rewrite': false,
} as const;

/** @returns a directive, with its value, that keeps a member from being durable */
export function weakSetting(
  values: Readonly<Record<keyof typeof DURABLE, boolean | string>>,
): string | undefined {
  const name = (Object.keys(DURABLE) as (keyof typeof DURABLE)[]).find(
    (each) => values[each] !== DURABLE[each],
  );
  return name && `${name} ${valueText(values[name])}`;
}

function valueText(value: boolean | string): string {
  return value === true ? 'yes' : value || 'no';
}
