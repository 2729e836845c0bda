/** A command with many fields against one command for each field: same replies, same order. */
import { equal } from 'node:assert/strict';
import { expect, it } from 'vitest';
import { hashCommands } from '../../../src/commands/hash/index.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { seeded } from '../../support/seeded.js';

const NAMES = Array.from({ length: 40 }, (_, i) => (i % 4 === 0 ? `${i * 1000}` : `f${i}`));
const TIMES = `HPEXPIRETIME h FIELDS ${NAMES.length} ${NAMES.join(' ')}`;
const COMMANDS = [
  ...['', 'NX ', 'XX ', 'GT ', 'LT '].map((condition) => `HPEXPIRE h ms ${condition}FIELDS n`),
  ...['PX ms', 'PERSIST'].map((option) => `HGETEX h ${option} FIELDS n`),
  ...['PX ms ', 'KEEPTTL ', ''].map((option) => `HSETEX h ${option}FIELDS n`),
  'HPERSIST h FIELDS n',
  'HGETDEL h FIELDS n',
  'HSET h',
  'HMGET h',
  'HDEL h',
];

function elements(reply: string): string {
  return reply.slice(reply.indexOf('\n') + 1);
}

it.each([20, 200])(
  'has the effect of single commands, with values of up to %i bytes',
  (longest) => {
    const random = seeded(longest);
    const [whole, single] = [new HandlerRig(hashCommands), new HandlerRig(hashCommands)];
    for (let step = 0; step < 600; step++) {
      whole.now += random(2);
      single.now = whole.now;
      const command = COMMANDS[random(COMMANDS.length)]!.replace('ms', `${1 + random(8)}`);
      // With more, HSET could convert the hash to a table in advance.
      const fields = Array.from({ length: 1 + random(24) }, () => {
        const name = NAMES[random(NAMES.length)]!;
        return command.startsWith('HSET') ? `${name} ${'7'.repeat(1 + random(longest))}` : name;
      });
      const reply = whole.run(`${command.replace('n', `${fields.length}`)} ${fields.join(' ')}`);
      const replies = fields.map((field) => single.run(`${command.replace('n', '1')} ${field}`));
      equal(elements(reply), replies.map(elements).join(''), command);
      for (const read of ['HGETALL h', TIMES]) equal(whole.run(read), single.run(read), command);
    }
  },
);

it('orders the fields of a listpack as Redis does', () => {
  const rig = new HandlerRig(hashCommands);
  const letters = (read: string) => rig.run(read).replace(/[^a-z]/gi, '');
  rig.run('HSET h a A b B c C d D e E');
  rig.run('HPEXPIRE h 20 FIELDS 4 b d c b');
  expect(letters('HKEYS h')).toBe('bcdae');
  rig.run('HPEXPIRE h 10 FIELDS 1 e');
  rig.run('HSET h d D f F b B');
  expect(letters('HKEYS h')).toBe('ecadfb');
  rig.now += 11;
  expect([letters('HKEYS h'), letters('HVALS h')]).toEqual(['cadfb', 'CADFB']);
});
