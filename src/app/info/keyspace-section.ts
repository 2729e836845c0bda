/** INFO keyspace (keys, keys with a TTL, and their average TTL, per database) and INFO modules. */
import type { InfoLine, InfoSection } from './context.js';

export const keyspaceSection: InfoSection = {
  name: 'keyspace',
  shown: 'default',
  *lines({ keyspace }): Generator<InfoLine> {
    for (const db of keyspace.databases) {
      if (db.size === 0) continue;
      const averageTtl = Math.floor(db.avgTtlMs);
      const counts = `keys=${db.size},expires=${db.expires.size},avg_ttl=${averageTtl}`;
      // A field of later Redis versions, shown only when it is not zero.
      const hashes = db.fieldExpires.size > 0 ? `,subexpiry=${db.fieldExpires.size}` : '';
      yield [`db${db.index}`, counts + hashes];
    }
  },
};

export const modulesSection: InfoSection = {
  name: 'modules',
  aliases: ['module_list'],
  shown: 'default',
  *lines({ commands, modules }): Generator<InfoLine> {
    for (const { name, version } of commands.modules) {
      yield ['module', `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[]`];
    }
    yield* modules.infoLines();
  },
};
