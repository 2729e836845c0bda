import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { lacksSuccessors, startSuccessor } from '../../support/redis-8-valkey.js';

const opened = new Opened();

test.skipIf(lacksSuccessors(['REDIS_8_SERVER']))(
  'IDMPAUTO recognizes the retry of a message that Redis has added',
  async () => {
    const theirs = await opened.client(await startSuccessor(opened, 'REDIS_8_SERVER'));
    const ours = await opened.client(await opened.server());
    const adds = [0, 1, 8, 9, 120, 121, 232, 233, 20_000].flatMap((length) => {
      const value = 'abcdefg'.repeat(length).slice(0, length);
      const fields = [
        ['', value],
        ['field', value, 'other', '1', 'field', value],
      ];
      return fields.map((words) => ['XADD', 's', 'IDMPAUTO', 'p', '*', ...words]);
    });
    const ids = await theirs.pipeline(adds);
    await ours.send('RESTORE', 's', 0, (await theirs.send('DUMP', 's')).bytes);
    expect(await ours.pipeline(adds)).toEqual(ids);
  },
);
