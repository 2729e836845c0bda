/** A command with many members finds them through an index, and must act like one for each. */
import { expect, test } from 'vitest';
import { zsetCommands } from '../../../src/commands/zset/index.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { seeded } from '../../support/seeded.js';

test('ZADD and ZMSCORE of many members equal ZADD and ZSCORE of each', () => {
  const rig = new HandlerRig(zsetCommands);
  const random = seeded(1);
  for (let round = 0; round < 200; round++) {
    if (round % 10 === 0) rig.run('ZRANGESTORE many none 0 0');
    rig.run('ZRANGESTORE each many 0 -1');
    const numbers = Array.from({ length: 1 + random(40) }, () => random(60));
    if (random(2) === 0) numbers.sort((a, b) => a - b);
    const members = numbers.map((n) => (n % 3 ? `m${n}` : `${n}`));
    // Most updates change the length of a score, but not the order.
    const pairs = numbers.map((n, i) => `${random(20) ? n + random(8) / 8 : 30} ${members[i]}`);
    const scores = members.map((member) => rig.run(`ZSCORE each ${member}`)).join('');
    expect(rig.run(`ZMSCORE many ${members.join(' ')}`)).toBe(`*${members.length}\r\n${scores}`);
    rig.run(`ZADD many ${pairs.join(' ')}`);
    for (const pair of pairs) rig.run(`ZADD each ${pair}`);
    expect(rig.run('ZRANGE many 0 -1 WITHSCORES')).toBe(rig.run('ZRANGE each 0 -1 WITHSCORES'));
  }
});
