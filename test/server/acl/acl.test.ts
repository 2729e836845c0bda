/** ACLs over real connections: authentication, permissions, and the effects of changing them. */
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { ConfigError, createServer, type RespdServer } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

function connect({ port }: RespdServer, username?: string, password?: string): Redis {
  const url = `redis://127.0.0.1:${port}`;
  return opened.redis({ url }, { username, password, enableReadyCheck: false, protocol: 2 });
}

/** A command's error message, or `OK` if it succeeds. */
async function errorOf(reply: Promise<unknown>): Promise<string> {
  return reply.then(
    () => 'OK',
    (error: Error) => error.message,
  );
}

function logOf(reply: unknown): Record<string, unknown>[] {
  return (reply as unknown[][]).map((entry) =>
    Object.fromEntries(
      Array.from({ length: entry.length / 2 }, (_, i) => [entry[2 * i], entry[2 * i + 1]]),
    ),
  );
}

describe('a client', () => {
  test("authenticates with a name and password, and gets its user's permissions", async () => {
    const server = await opened.server();
    const admin = connect(server);
    await admin.acl('SETUSER', 'alice', 'on', '>secret', '~a:*', '+@read', '+set', '+acl|whoami');
    const alice = connect(server, 'alice', 'secret');
    expect(await alice.acl('WHOAMI')).toBe('alice');
    expect(await alice.set('a:1', 'x')).toBe('OK');
    expect(await alice.get('a:1')).toBe('x');
    expect(await errorOf(alice.get('b'))).toBe('NOPERM No permissions to access a key');
    expect(await errorOf(alice.del('a:1'))).toBe(
      "NOPERM User alice has no permissions to run the 'del' command",
    );
    expect(await admin.client('LIST')).toMatch(/ user=alice /);
  });

  test('gets the same WRONGPASS error for a wrong password, an unknown user and a disabled user', async () => {
    const server = await opened.server();
    const redis = connect(server);
    await redis.acl('SETUSER', 'off', '>x');
    const wrong = 'WRONGPASS invalid username-password pair or user is disabled.';
    expect(await errorOf(redis.auth('off', 'x'))).toBe(wrong);
    expect(await errorOf(redis.auth('nobody', 'x'))).toBe(wrong);
    expect(await errorOf(redis.call('HELLO', '3', 'AUTH', 'off', 'y'))).toBe(wrong);
    const info = await redis.info('stats');
    expect(info).toContain('acl_access_denied_auth:3\r\n');
    const entries = logOf(await redis.acl('LOG'));
    expect(entries.map(({ object, username, reason }) => [object, username, reason])).toEqual([
      ['HELLO', 'off', 'auth'],
      ['auth', 'nobody', 'auth'],
      ['auth', 'off', 'auth'],
    ]);
    expect(entries[0]!['client-info']).toContain(' cmd=hello ');
  });

  test('can authenticate while the default user is disabled and has no permissions', async () => {
    const server = await opened.server();
    const admin = connect(server);
    await admin.acl('SETUSER', 'root', 'on', '>x', '+@all', '~*', '&*');
    const other = connect(server);
    await other.ping();
    await admin.auth('root', 'x');
    await admin.acl('SETUSER', 'default', 'off', '-@all');
    // An authenticated client stays connected, with the user's current permissions.
    expect(await errorOf(other.ping())).toMatch(/^NOPERM User default has no permissions/);
    expect(await errorOf(connect(server).ping())).toBe('NOAUTH Authentication required.');
    expect(await connect(server, 'root', 'x').ping()).toBe('PONG');
  });
});

describe("the default user's password", () => {
  test('follows requirepass until ACL SETUSER changes it', async () => {
    const server = await opened.server({ requirepass: 'one' });
    const redis = connect(server, undefined, 'one');
    expect(await redis.ping()).toBe('PONG');
    await redis.config('SET', 'requirepass', 'two');
    expect(await errorOf(connect(server).ping())).toBe('NOAUTH Authentication required.');
    expect(await redis.auth('two')).toBe('OK');
    expect(await errorOf(redis.auth('one'))).toMatch(/^WRONGPASS/);
    await redis.acl('SETUSER', 'default', 'resetpass', '>three');
    expect(await redis.auth('three')).toBe('OK');
    expect(await redis.config('GET', 'requirepass')).toEqual(['requirepass', 'two']);
    await redis.config('SET', 'requirepass', '');
    expect(await connect(server).ping()).toBe('PONG');
    expect(await errorOf(redis.auth('x'))).toMatch(/^ERR AUTH <password> called without any/);
  });

  test('when removed, admits connections that have not authenticated yet', async () => {
    const server = await opened.server({ requirepass: 'one' });
    const waiting = connect(server);
    expect(await errorOf(waiting.ping())).toBe('NOAUTH Authentication required.');
    await connect(server, 'default', 'one').config('SET', 'requirepass', '');
    expect(await waiting.ping()).toBe('PONG');
  });
});

describe('a transaction', () => {
  test('is aborted if ACLs deny a queued command', async () => {
    const server = await opened.server();
    const admin = connect(server);
    await admin.acl('SETUSER', 'u', 'on', 'nopass', '+multi', '+exec', '+incr', '~k');
    const redis = connect(server, 'u', 'x');
    await redis.multi({ pipeline: false });
    expect(await errorOf(redis.call('INCR', 'other'))).toBe(
      'NOPERM No permissions to access a key',
    );
    expect(await errorOf(redis.call('EXEC'))).toMatch(/^EXECABORT/);
    const [entry] = logOf(await admin.acl('LOG'));
    expect([entry!.context, entry!.object, entry!.reason]).toEqual(['multi', 'other', 'key']);
  });

  test('rechecks permissions at EXEC', async () => {
    const server = await opened.server();
    const admin = connect(server);
    await admin.acl('SETUSER', 'u', 'on', 'nopass', '+multi', '+exec', '+incr', '+get', '~k');
    const redis = connect(server, 'u', 'x');
    await redis.multi({ pipeline: false });
    await redis.call('INCR', 'k');
    await redis.call('GET', 'k');
    await admin.acl('SETUSER', 'u', '-incr');
    const results = (await redis.call('EXEC')) as unknown[];
    expect(String(results[0])).toContain(
      'NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC ' +
        'call. This command is no longer allowed for the following reason: no permission to execute ' +
        'the command or subcommand',
    );
    expect(results[1]).toBeNull();
    const [entry] = logOf(await admin.acl('LOG'));
    expect([entry!.context, entry!.object]).toEqual(['multi', 'incr']);
    expect(entry!['client-info']).toContain(' cmd=exec ');
  });
});

describe('when permissions change', () => {
  test('a blocked client that lost access to its key gets NOPERM when the key is ready', async () => {
    const server = await opened.server();
    const admin = connect(server);
    await admin.acl('SETUSER', 'u', 'on', 'nopass', '+@all', '~*');
    const waiting = connect(server, 'u', 'x');
    const reply = errorOf(waiting.blpop('l', 0));
    await expect.poll(() => admin.info('clients'), { interval: 1 }).toContain('blocked_clients:1');
    await admin.acl('SETUSER', 'u', 'resetkeys');
    await admin.lpush('l', 'x');
    expect(await reply).toBe('NOPERM No permissions to access a key');
    expect(await admin.llen('l')).toBe(1);
    expect(await admin.info('commandstats')).toMatch(
      /cmdstat_blpop:calls=0,usec=0,[^\r]*rejected_calls=1,failed_calls=0/,
    );
  });

  test('subscribers that lose access to their channel are disconnected', async () => {
    const server = await opened.server();
    const admin = connect(server);
    await admin.acl('SETUSER', 'u', 'on', 'nopass', '+@all', '&news', '&log.*');
    const one = connect(server, 'u', 'x');
    const other = connect(server, 'u', 'x');
    await one.subscribe('news');
    await other.psubscribe('log.*');
    const ended = new Promise((resolve) => one.once('close', resolve));
    await admin.acl('SETUSER', 'u', 'resetchannels', '&log.*', '&more');
    await ended;
    expect(await admin.publish('log.x', 'y')).toBe(1);
    expect(other.status).toBe('ready');
  });

  test("ACL DELUSER closes the user's connections after replying", async () => {
    const server = await opened.server();
    const admin = connect(server);
    await admin.acl('SETUSER', 'u', 'on', 'nopass', '+@all', '~*');
    const one = connect(server, 'u', 'x');
    const other = connect(server, 'u', 'x');
    await Promise.all([one.ping(), other.ping()]);
    const ended = [one, other].map(
      (redis) => new Promise((resolve) => redis.once('close', resolve)),
    );
    expect(await one.acl('DELUSER', 'u', 'nobody')).toBe(1);
    await Promise.all(ended);
    expect(await admin.acl('USERS')).toEqual(['default']);
    expect(await errorOf(admin.acl('DELUSER', 'default'))).toBe(
      "ERR The 'default' user cannot be removed",
    );
  });

  test('an invalid ACL SETUSER rule leaves the user unchanged', async () => {
    const redis = connect(await opened.server());
    await redis.acl('SETUSER', 'u', 'on', '+get');
    expect(await errorOf(redis.acl('SETUSER', 'u', 'off', '+nosuch'))).toBe(
      "ERR Error in ACL SETUSER modifier '+nosuch': Unknown command or category name in ACL",
    );
    expect(await redis.acl('LIST')).toContain(
      'user u on sanitize-payload resetchannels -@all +get',
    );
  });
});

describe('SORT', () => {
  test('allows BY and GET patterns only for users that can read all keys', async () => {
    const server = await opened.server();
    const admin = connect(server);
    await admin.rpush('l', '2', '1');
    await admin.acl('SETUSER', 'u', 'on', 'nopass', '(+sort ~l ~w*)');
    const redis = connect(server, 'u', 'x');
    expect(await redis.sort('l')).toEqual(['1', '2']);
    expect(await errorOf(redis.sort('l', 'BY', 'w*'))).toBe(
      'ERR BY option of SORT denied due to insufficient ACL permissions.',
    );
    expect(await errorOf(redis.sort('l', 'BY', 'nosort', 'GET', 'w*'))).toBe(
      'ERR GET option of SORT denied due to insufficient ACL permissions.',
    );
    await admin.acl('SETUSER', 'u', '(+sort %R~*)');
    expect(await redis.sort('l', 'GET', '#')).toEqual(['1', '2']);
  });
});

describe('secrets', () => {
  test('are in neither the slow log nor MONITOR', async () => {
    const server = await opened.server({ 'slowlog-log-slower-than': 0 });
    const redis = connect(server);
    const monitor = await redis.monitor();
    opened.keep({ close: () => monitor.disconnect() });
    const seen: string[] = [];
    monitor.on('monitor', (_time: string, args: string[]) => seen.push(args.join(' ')));
    await redis.acl('SETUSER', 'u', 'on', '>TOPSECRET');
    await redis.auth('u', 'TOPSECRET').then(() => redis.auth('default', 'TOPSECRET'));
    await errorOf(redis.call('HELLO', '2', 'AUTH', 'nobody', 'TOPSECRET'));
    await redis.config('SET', 'requirepass', 'TOPSECRET', 'maxmemory-samples', '7');
    await redis.config('SET', 'requirepass', '');
    await redis.ping();
    const slow = JSON.stringify(await redis.slowlog('GET', 100));
    expect(slow).toContain('(redacted)');
    expect(slow).toContain('maxmemory-samples');
    expect(slow).not.toContain('TOPSECRET');
    expect(seen.join('\n')).not.toContain('TOPSECRET');
  });
});

describe('the ACL file', () => {
  async function withFile(text: string) {
    const dir = opened.folder();
    await writeFile(join(dir, 'users.acl'), text);
    const server = await opened.server({ dir, aclfile: 'users.acl' });
    return { server, file: join(dir, 'users.acl') };
  }

  test('is loaded at startup', async () => {
    const { server } = await withFile('user alice on >secret +@all ~*\n');
    const alice = connect(server, 'alice', 'secret');
    expect(await alice.acl('USERS')).toEqual(['alice', 'default']);
    expect(await alice.acl('LIST')).toContain(
      'user default on nopass sanitize-payload ~* &* +@all',
    );
  });

  test('is written by ACL SAVE with hashed passwords', async () => {
    const { server, file } = await withFile('');
    const redis = connect(server);
    await redis.acl('SETUSER', 'u', 'on', '>secret', '(~a +get)');
    expect(await redis.acl('SAVE')).toBe('OK');
    expect(await readFile(file, 'latin1')).toBe(
      'user default on nopass sanitize-payload ~* &* +@all\n' +
        'user u on sanitize-payload #2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b ' +
        'resetchannels -@all (~a resetchannels -@all +get)\n',
    );
    expect((await stat(file)).mode & 0o777).toBe(0o660 & ~process.umask());
  });

  test('replaces all users on ACL LOAD, and disconnects removed ones', async () => {
    const { server, file } = await withFile('user alice on nopass +@all ~* &*\n');
    const alice = connect(server, 'alice', 'x');
    const admin = connect(server);
    await Promise.all([alice.ping(), admin.acl('SETUSER', 'other')]);
    const ended = new Promise((resolve) => alice.once('close', resolve));
    await writeFile(file, 'user bob on nopass\nuser default on nopass ~* &* +@all -flushall\n');
    expect(await admin.acl('LOAD')).toBe('OK');
    await ended;
    expect(await admin.acl('USERS')).toEqual(['bob', 'default']);
    expect(await errorOf(admin.flushall())).toMatch(/^NOPERM/);
  });

  test('keeps the clients of remaining users on ACL LOAD, with the new permissions', async () => {
    const { server, file } = await withFile('user alice on nopass +@all ~* &*\n');
    const alice = connect(server, 'alice', 'x');
    const id = await alice.client('ID');
    await writeFile(file, 'user alice on nopass +@all ~* &* -get\n');
    expect(await alice.acl('LOAD')).toBe('OK');
    expect(await alice.client('ID')).toBe(id);
    expect(await errorOf(alice.get('k'))).toMatch(/^NOPERM/);
    await alice.acl('SETUSER', 'alice', '+get');
    expect(await alice.get('k')).toBe(null);
  });

  test('with errors changes nothing on ACL LOAD', async () => {
    const { server, file } = await withFile('user alice on nopass\n');
    const redis = connect(server);
    await writeFile(file, 'user bob on nopass\nuser bob off\nuser carl on nonsense\n');
    expect(await errorOf(redis.acl('LOAD'))).toBe(
      "ERR WARNING: Duplicate user 'bob' found on line 2. users.acl:3: Syntax error. WARNING: ACL " +
        'errors detected, no change to the previously active ACL rules was performed',
    );
    expect(await redis.acl('USERS')).toEqual(['alice', 'default']);
  });

  test('that is missing prevents startup', async () => {
    const dir = opened.folder();
    const failure = createServer({ dir, appendonly: false, aclfile: 'missing.acl' });
    await expect(failure).rejects.toThrow(ConfigError);
    await expect(failure).rejects.toThrow(
      "Error loading ACLs, opening file 'missing.acl': No such file or directory",
    );
  });

  test('must be configured for ACL LOAD and ACL SAVE', async () => {
    const redis = connect(await opened.server());
    for (const subcommand of ['LOAD', 'SAVE'] as const) {
      expect(await errorOf(redis.call('ACL', subcommand))).toMatch(
        /^ERR This Redis instance is not configured to use an ACL file\./,
      );
    }
  });
});
