import { describe, expect, it } from 'vitest';
import { ConfigAdvice } from '../../src/app/config-advice.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { makeConfig } from '../server/config/memory-files.js';

const GB = 1024 ** 3;

interface World {
  readonly usableBytes?: number;
  readonly usedBytes?: number;
  readonly isOpen?: boolean;
  readonly overrides?: boolean;
}

/**
 * Returns the warnings logged at startup with these config lines, and a function that returns those
 * of a CONFIG SET.
 */
function advice(lines: readonly string[], world: World = {}) {
  const config = makeConfig();
  for (const line of lines) {
    const [name = '', ...args] = line.split(' ');
    expect(config.load(name, args)).toBeUndefined();
  }
  const said: string[] = [];
  const { usableBytes = 16 * GB, usedBytes = 0, isOpen = true, overrides = false } = world;
  const adviser = new ConfigAdvice({
    config,
    log: { ...silentLog, warning: (line) => said.push(line) },
    usedBytes: () => usedBytes,
    defaultUserIsOpen: () => isOpen,
    overridesRequirepass: () => overrides,
    machine: () => ({ totalBytes: 16 * GB, usableBytes }),
    waitingConnections: () => 4096,
  });
  adviser.atStart();
  const atStart = said.splice(0);
  const set = (...pair: [string, string]) => {
    expect(config.set([pair], { isLocal: true })).toMatchObject({ changed: [pair[0]] });
    return said.splice(0);
  };
  return { atStart, set };
}

describe('The server log', () => {
  it('warns of a cluster bus that other hosts can join (Redis 15722)', () => {
    const warnings = (...lines: string[]) => advice(['cluster-enabled yes', ...lines]).atStart;
    expect(warnings()).toEqual([expect.stringContaining('cluster bus has no authentication')]);
    expect([warnings('tls-cluster yes'), warnings('bind 127.0.0.1 -::1')]).toEqual([[], []]);
  });

  it('has no warning about the default configuration', () => {
    expect(advice([]).atStart).toEqual([]);
  });

  it('warns about a maxmemory below 1 MB', () => {
    const { atStart, set } = advice(['maxmemory 100']);
    const question =
      'WARNING: You specified a maxmemory value that is less than 1MB (current value is 100 bytes). ' +
      'Are you sure this is what you really want?';
    expect(atStart).toEqual([question]);
    expect(set('maxmemory', '1gb')).toEqual([]);
    expect(set('maxmemory', '100')).toEqual([question]);
  });

  it('warns when a new maxmemory is below the current usage', () => {
    const { set } = advice([], { usedBytes: 3e9 });
    expect(set('maxmemory', '2000m')).toEqual([
      expect.stringMatching(
        /\(2000000000\) is smaller than the current memory usage \(3000000000\)/,
      ),
    ]);
  });

  it('warns when the OOM killer would strike before maxmemory is reached', () => {
    expect(advice(['maxmemory 2gb'], { usableBytes: GB }).atStart).toEqual([
      "WARNING: maxmemory is 2.00G, but this container may use only 1.00G of the machine's 16.00G: " +
        'the system would kill the server before anything is evicted. Set maxmemory to 733mb or less.',
    ]);
    expect(advice([], { usableBytes: GB }).atStart).toEqual([
      expect.stringMatching(/^WARNING: this container .* is not set: .* 733mb or less\.$/),
    ]);
    expect(advice(['maxmemory 20gb']).atStart[0]).toContain('this machine has only 16.00G');
    expect(advice(['maxmemory 384mb'], { usableBytes: GB / 2 }).atStart[0]).toContain(
      'a full server can need 591.60M. Set maxmemory to 288mb or less.',
    );
    expect(advice(['maxmemory 512mb'], { usableBytes: GB }).atStart).toEqual([]);
  });

  it('warns if the rules of the default user override requirepass', () => {
    const lines = ['aclfile users.acl', 'requirepass secret'];
    expect(advice(lines, { overrides: true }).atStart).toEqual([
      expect.stringMatching(/no effect, because 'users\.acl' restricts the default user/),
    ]);
    const { atStart, set } = advice(lines, { isOpen: false });
    expect(atStart).toEqual([]);
    expect(set('requirepass', 'other')[0]).toContain('ACL SAVE');
  });

  it('lists the directives that are set but have no effect, in one line', () => {
    const { atStart, set } = advice(['io-threads-do-reads yes', 'disable-thp no', 'timeout 5']);
    expect(atStart).toEqual([
      'WARNING: these directives have no effect in this version of respd: io-threads-do-reads, disable-thp',
    ]);
    expect(set('jemalloc-bg-thread', 'no')).toEqual([
      'WARNING: these directives have no effect in this version of respd: jemalloc-bg-thread',
    ]);
    expect(set('timeout', '6')).toEqual([]);
  });

  it('warns when other machines can reach a server without a password', () => {
    const open = /anyone who can connect can read and change all data/;
    expect(advice(['protected-mode no']).atStart).toEqual([expect.stringMatching(open)]);
    expect(advice(['bind 0.0.0.0']).atStart[0]).toMatch(/refuses remote clients on 0\.0\.0\.0\./);
    expect(advice(['protected-mode no'], { isOpen: false }).atStart).toEqual([]);
    const web = ['bind 127.0.0.1', 'http-port 8080', 'http-bind 10.0.0.1'];
    expect(advice(web).atStart[0]).toContain('on 10.0.0.1.');
    const { atStart, set } = advice(['protected-mode no', 'bind 127.0.0.1 -::1']);
    expect(atStart).toEqual([]);
    expect(set('bind', '127.0.0.1 ::')).toEqual([expect.stringMatching(open)]);
  });
});
