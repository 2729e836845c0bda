/** INFO keyspace (keys, keys with a TTL, and their average TTL, per database) and INFO modules. */
import type { InfoSection } from './context.js';

export const keyspaceSection: InfoSection = {
  name: 'keyspace',
  shown: 'default',
  write(out, { config, keyspace }): void {
    for (const db of keyspace.databases) {
      if (db.size === 0) continue;
      const averageTtl = Math.floor(db.content.avgTtlMs);
      const counts = `keys=${db.size},expires=${db.content.expires.size},avg_ttl=${averageTtl}`;
      const timed = db.content.fieldExpires.size;
      const showsTimed = timed > 0 || config.follows.subexpiryField;
      out.add(`db${db.index}`, showsTimed ? `${counts},subexpiry=${timed}` : counts);
    }
  },
};

export const modulesSection: InfoSection = {
  name: 'modules',
  aliases: ['module_list'],
  shown: 'default',
  write(out, { moduleNames, modules }): void {
    for (const module of moduleNames) out.add('module', module.name, () => describe(module));
    for (const [name, value] of modules.infoLines()) out.add(name, value);
  },
};

function describe({ name, version }: { name: string; version: number }): string {
  return `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[]`;
}
