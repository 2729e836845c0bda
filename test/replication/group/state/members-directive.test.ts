/** The value of `synchronous-members`, and the defaults that it implies. */
import { expect, test } from 'vitest';
import { Config } from '../../../../src/server/config/config.js';
import { nodeFiles } from '../../../../src/server/config/node-files.js';
import { groupConflict, memberAddresses } from '../../../../src/server/config/types/group.js';

function configOf(...lines: string[]) {
  const config = new Config({ workingDirectory: '/', directories: nodeFiles() });
  const errors = lines
    .map((line) => line.split(' '))
    .map(([name, ...args]) => config.load(name, args));
  config.loadImplied();
  return { config, error: errors.find(Boolean) ?? groupConflict(config.values) };
}

test("an address has this server's port, unless it names one", () => {
  const { config } = configOf('synchronous-members a.example ::1 [fe80::2]:7000', 'port 6400');
  expect(memberAddresses(config.values)).toEqual([
    { host: 'a.example', port: 6400 },
    { host: '::1', port: 6400 },
    { host: 'fe80::2', port: 7000 },
  ]);
  expect(config.textOf('synchronous-members')).toBe('a.example [::1] [fe80::2]:7000');
});

test.each([
  [[], 7379, false, 6379],
  [['synchronous-port 0'], 0, false, 6379],
  [['tls-port 6380'], 7380, true, 6380],
  [['tls-port 6380', 'tls-replication no'], 7380, false, 6379],
])('with %j, the ports are as documented', (lines, groupPort, isTls, memberPort) => {
  const { values } = configOf('synchronous-members a b c', ...lines).config;
  expect([values['synchronous-port'], values['tls-replication']]).toEqual([groupPort, isTls]);
  expect(memberAddresses(values)[0].port).toBe(memberPort);
});

test.each([
  ['a b', 'port 6379', 'all three members'],
  ['a,b,c', 'port 6379', 'Separate the addresses with spaces'],
  ['a b redis://c', 'port 6379', 'is not HOST or HOST:PORT'],
  ['a b c:65536', 'port 6379', 'is not HOST or HOST:PORT'],
  ['a b A:6379', 'port 6379', 'has the address a:6379 twice'],
  ['a b c', 'port 0', 'needs one'],
  ['a b c', 'synchronous-group orders 1 2', 'the size 3'],
  ['a b c', 'cluster-enabled yes', 'synchronous-members cannot be used with cluster-enabled yes'],
])('"%s" with %s is refused', (members, line, cause) => {
  expect(configOf(`synchronous-members ${members}`, line).error).toContain(cause);
});
