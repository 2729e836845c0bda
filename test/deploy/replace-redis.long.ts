/**
 * Runs respd as deploy/respd.service and its drop-in describe, in place of Debian's Redis. The test
 * applies the unit's user, umask, working directory and read-only file system in a mount namespace.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { findRedisServer, redisRequirement } from '../support/real-redis.js';
import { lacks } from '../support/requirements.js';
import { text } from '../support/resp-client.js';
import { execFileSync, spawnSync } from '../support/run-sync.js';
import { connectTo } from '../support/server-process.js';
import { deployFile, Image, ROOT_NAMESPACES } from './image.js';

const opened = new Opened();
const REQUIREMENTS = [
  ROOT_NAMESPACES,
  redisRequirement(),
  {
    isMet: spawnSync('id', ['redis']).status === 0,
    needs: "the user redis: install Debian's redis-server",
  },
];

/** A setting's values in the unit and the drop-in. An empty value resets the list. */
function values(name: string): string[] {
  const unit = deployFile('respd.service') + deployFile('replace-redis.conf');
  const all = [...unit.matchAll(new RegExp(`^${name}=(.*)$`, 'gm'))].map(([, value]) => value);
  return all.slice(all.lastIndexOf('') + 1);
}

describe.skipIf(lacks(...REQUIREMENTS))('the systemd drop-in', () => {
  test("lets respd take over Redis's files, and Redis take them back", async () => {
    const image = new Image(opened);
    const system = image.data;
    const inSystem = (line: string) => line.replace(/\/(etc|var|run)\//g, `${system}/$1/`);
    const folders = ['etc/redis', 'var/lib/redis', 'var/log/redis', 'run/redis'];
    for (const folder of folders) mkdirSync(join(system, folder), { recursive: true });
    const config = [
      'daemonize no',
      'appendonly yes',
      'dir /var/lib/redis',
      'pidfile /run/redis/redis-server.pid',
      'unixsocket /run/redis/s',
    ];
    writeFileSync(join(system, 'etc/redis/redis.conf'), inSystem(config.join('\n')));
    execFileSync('chown', ['-R', 'redis:redis', ...folders], { cwd: system });
    execFileSync('chmod', ['-R', 'o=', ...folders], { cwd: system });

    const writable = [
      ...values('ReadWritePaths').flatMap((paths) => paths.replace(/(^| )-/g, '$1').split(' ')),
      ...values('RuntimeDirectory').map((name) => `/run/${name}`),
    ];
    const respd = inSystem(`
      mount --bind -o ro . . && for path in ${writable.join(' ')}; do
        [ -d $path ] && mount --bind $path $path && mount -o remount,bind,rw $path
      done
      cd ${values('WorkingDirectory').at(-1)} && umask ${values('UMask').at(-1)} &&
      exec setpriv --reuid ${values('User').at(-1)} --regid ${values('Group').at(-1)} --clear-groups \
        ${values('ExecStart')[0].replace('/usr/local/bin/', '')}`);
    const asRedis = 'exec setpriv --reuid redis --regid redis --clear-groups';
    const redis = `${asRedis} ${findRedisServer()} ${inSystem('/etc/redis/redis.conf')}`;

    for (const [i, script] of [redis, respd, redis].entries()) {
      const service = image.start(['sh', '-c', script]);
      await expect.poll(() => service.output).toMatch(/ready to accept connections (at|unix)/i);
      const client = opened.keep(await connectTo(inSystem('/run/redis/s')));
      expect(await text(client, 'INCR starts')).toBe(`:${i + 1}`);
      expect(await text(client, 'CONFIG REWRITE')).toBe('+OK');
      await text(client, 'BGREWRITEAOF');
      await expect.poll(() => text(client, 'INFO persistence')).toMatch(/aof_rewrites:1\r/);
      await expect.poll(() => text(client, 'INFO persistence')).toMatch(/rewrite_in_progress:0/);
      expect(await text(client, 'INFO persistence')).toContain('aof_last_bgrewrite_status:ok');
      client.write('SHUTDOWN', 'SAVE');
      await service.logs('bye bye');
    }
  });
});
