/** Export and import between servers of different RDB versions. */
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { lacksSuccessors } from '../support/redis-8-valkey.js';
import { CLASSIC, FIELD_TTLS, REDIS_8, transferRig } from '../transfer/rig.js';

const { expectRoundTrip, exported, imported, real } = transferRig(new Opened());

test.skipIf(lacksSuccessors(['VALKEY_SERVER']))('keys travel from and to Valkey', () =>
  expectRoundTrip('VALKEY_SERVER', [...CLASSIC, ...FIELD_TTLS]),
);

test.skipIf(lacksSuccessors(['REDIS_6_SERVER']))('keys travel from and to Redis 6.2', () =>
  expectRoundTrip('REDIS_6_SERVER', CLASSIC),
);

test.skipIf(lacksSuccessors(['REDIS_8_SERVER', 'VALKEY_SERVER', 'REDIS_6_SERVER']))(
  'a server with another RDB version gets what it can hold, and the rest is reported',
  async () => {
    const source = await real('REDIS_8_SERVER', [...CLASSIC, ...FIELD_TTLS, ...REDIS_8]);
    const file = await exported(source);
    for (const [name, failed] of [
      ['VALKEY_SERVER', 2],
      ['REDIS_6_SERVER', 4],
    ] as const) {
      const target = await real(name);
      expect(await imported(file, target)).toMatchObject({ imported: 13 - failed, failed });
      await source.ask(failed === 2 ? 'DEL array v' : 'DEL small big');
      expect(await target.read(CLASSIC)).toEqual(await source.read(CLASSIC));
    }
  },
);
