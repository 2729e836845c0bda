/** The operators and functions of APPLY. The expected dates are the output of `LC_ALL=C date -u`. */
import { afterAll, expect, test } from 'vitest';
import { createServer } from '../../../src/index.js';

const LEAP_DAY = 1709211909;
const NEW_YEAR = 1609459200;
const YEAR_END = 1735516800;

const server = await createServer({ data: { doc: { t: 'a' } } });
server.call('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT');
afterAll(() => server.close());

const apply = (expression: string) =>
  server.call('FT.AGGREGATE', 'idx', '*', 'APPLY', expression, 'AS', 'x')[1][1];

test.each([
  [
    LEAP_DAY,
    '%y %j %I %p %B %A %w %s %z %%',
    '24 060 01 PM February Thursday 4 1709211909 +0000 %',
  ],
  [NEW_YEAR, '%y %j %I %p %B %A %w', '21 001 12 AM January Friday 5'],
  [LEAP_DAY, '%C %h %k %l %P %r %x %X', '20 Feb 13  1 pm 01:05:09 PM 02/29/24 13:05:09'],
  [LEAP_DAY, '%G %g %u %U %V %W', '2024 24 4 08 09 09'],
  [NEW_YEAR, '%G %g %u %U %V %W', '2020 20 5 00 53 00'],
  [YEAR_END, '%G %g %u %U %V %W', '2025 25 1 52 01 53'],
  [1704423845, '%-d %_m %0e %-j %^a %^P %Ey %Od %-F %%-d', '5  1 05 5 FRI am 24 05 2024-01-05 %-d'],
  [NEW_YEAR, '%k%t%l%n', ' 0\t12\n'],
  [NEW_YEAR, '%5d|%_5m|%6a|%#b|%#p|%^_3H', '00001|    1|   Fri|JAN|am|  0'],
  [-1, '%F %T %j', '1969-12-31 23:59:59 365'],
  [0, '', null],
  [0, '%2000Y', null],
])('timefmt(%i, %j)', (time, format, text) => {
  expect(apply(`timefmt(${time}, "${format}")`)).toBe(text);
});

test.each([
  ['2025-01-01T12:00:00+0000', '%FT%T%z', '2025-01-01T12:00Z'],
  ['2025-01-01 12:00 -03:30', '%F %R %z', '2025-01-01T15:30Z'],
  ['2025-01-01   12:00Z', '%F %R%z', '2025-01-01T12:00Z'],
  ['wed,1 JANUARY 25 12:05 am GMT', '%a, %-d %B %y %I:%M %p %Z', '2025-01-01T00:05Z'],
  ['19 05 41 1pm', '%C %y %m%d %l%p', '1905-04-01T13:00Z'],
  ['0024 060', '%Y %j', '0024-02-29'],
  ['2021 00 5', '%Y %U %w', '2021-01-01'],
  ['2021 01 Sun', '%Y %W %a', '2021-01-10'],
  ['2025-W01-1', '%G-W%V-%u', '2024-12-30'],
  ['86400%', '%s%%', '1970-01-02'],
  ['Foo', '%a', null],
  ['13', '%I', null],
  ['+1', '%z', null],
  ['1', '%Q', null],
])('parsetime(%j, %j)', (text, format, date) => {
  expect(apply(`parsetime("${text}", "${format}")`)).toBe(date && String(Date.parse(date) / 1000));
});

test.each([
  [`year(${LEAP_DAY})`, '2024'],
  [`monthofyear(${LEAP_DAY})`, '1'],
  [`dayofmonth(${LEAP_DAY})`, '29'],
  [`dayofweek(${LEAP_DAY})`, '4'],
  [`month(${LEAP_DAY})`, '1706745600'],
  ['parsetime("02/29/24 13:05:09", "%x %X")', String(LEAP_DAY)],
  ['parsetime("2024/02", "%Y-%m")', null],
  ['contains("abc", "")', '4'],
  ['contains("aaa", "aa")', '2'],
  ['substr("hello", 1, -1)', 'ell'],
  ['substr("hello", -5, 2)', 'he'],
  ['substr("hello", -6, 2)', ''],
  ['!"open" == "done"', '1'],
  ['!1 - 1', '1'],
  ['!0 && 0', '0'],
  ['-1 ^ inf', '1'],
  ['"C:\\dir\\""', 'C:\\dir"'],
  ['to_str(NULL)', ''],
  ['strlen(upper(substr("é", 0, 1)))', '1'],
  ['split(" a , b ,, c")', ['a', 'b', 'c']],
  ['geodistance("1,2", "200,0")', 'nan'],
])('%s', (expression, value) => {
  expect(apply(expression)).toEqual(value);
});

test.each([
  ['timefmt(0, 1)', 'The format of timefmt() must be a string'],
  ['format("%")', 'Bad format string!'],
  ['format("%d", 1)', 'Unknown format specifier passed'],
  ['format("%s %s", 1)', 'Not enough arguments for format'],
])('%s is an error', (expression, message) => {
  expect(() => apply(expression)).toThrow(message);
});
