import { describe, expect, it } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { Crc64 } from '../../../src/formats/crc64.js';
import { moduleLoaders } from '../../../src/modules/loaders.js';
import { DumpPayloads } from '../../../src/persistence/dump-payloads.js';
import type { ServerApi } from '../../../src/server/api/server.js';
import { HandlerRig, RIG_START_MS } from '../../support/handler-rig.js';

function makeRig(options: Record<string, string | number> = {}): HandlerRig {
  const rig = new HandlerRig(coreCommands, options as object);
  const server = rig.call.server as { -readonly [K in keyof ServerApi]: ServerApi[K] };
  const log = { verbose: () => {}, warning: () => {} } as unknown as ServerApi['log'];
  server.payloads = new DumpPayloads({ config: server.config, log, moduleLoaders });
  Object.assign(rig.call.client, { user: { name: 'default', skipsSanitizing: false } });
  return rig;
}

/** The value of a key as DUMP gives it. */
function dump(rig: HandlerRig, key: string): Buffer {
  const reply = Buffer.from(rig.run(`DUMP ${key}`), 'latin1');
  return reply.subarray(reply.indexOf('\r\n') + 2, reply.length - 2);
}

/** A DUMP payload of these bytes, with a valid footer. */
function sealed(...body: number[]): Buffer {
  const bytes = Buffer.from([...body, 9, 0, ...Array(8).fill(0)]);
  const crc = new Crc64();
  crc.update(bytes, 0, bytes.length - 8);
  crc.write(bytes, bytes.length - 8);
  return bytes;
}

describe('DUMP and RESTORE', () => {
  it('round-trip a value', () => {
    const rig = makeRig();
    rig.run('SET key value');
    const payload = dump(rig, 'key');
    expect(payload.subarray(0, -8).toString('latin1')).toBe('\0\x05value\x09\0');
    expect(rig.run(['RESTORE', 'copy', '0', payload])).toBe('+OK\r\n');
    expect(rig.events).toEqual(['n new copy', 'g restore copy']);
    expect(rig.run('GET copy')).toBe('$5\r\nvalue\r\n');
    expect(rig.run('DUMP nothing')).toBe('$-1\r\n');
  });

  it('accept a payload without a checksum, and propagate it with one', () => {
    const rig = makeRig();
    rig.run('SET key v');
    const payload = dump(rig, 'key');
    expect(rig.run(['RESTORE', 'a', '0', Buffer.from(payload).fill(0, payload.length - 8)])).toBe(
      '+OK\r\n',
    );
    expect(rig.propagated).toEqual([`RESTORE a 0 ${payload.toString('latin1')}`]);
  });

  it('take a relative or absolute TTL, and propagate it as ABSTTL', () => {
    const rig = makeRig();
    rig.run('SET key v');
    const payload = dump(rig, 'key');
    rig.run(['RESTORE', 'a', '5000', payload]);
    expect(rig.expiry('a')).toBe(BigInt(RIG_START_MS) + 5000n);
    const text = payload.toString('latin1');
    expect(rig.propagated).toEqual([`RESTORE a ${RIG_START_MS + 5000} ${text} ABSTTL`]);
    rig.run(['RESTORE', 'b', '1800000000000', payload, 'ABSTTL']);
    expect(rig.expiry('b')).toBe(1_800_000_000_000n);
    expect(rig.propagated).toEqual([`RESTORE b 1800000000000 ${text} ABSTTL`]);
  });

  it('create no key for an expiry time in the past, and delete the one to be replaced', () => {
    const rig = makeRig();
    rig.run('SET key v');
    const payload = dump(rig, 'key');
    expect(rig.run(['RESTORE', 'new', '1', payload, 'ABSTTL'])).toBe('+OK\r\n');
    expect([rig.propagated, rig.events]).toEqual([[], []]);
    expect(rig.run(['RESTORE', 'key', '1', payload, 'ABSTTL', 'REPLACE'])).toBe('+OK\r\n');
    expect(rig.propagated).toEqual(['DEL key']);
    expect(rig.events).toEqual(['g del key']);
    expect(rig.run('EXISTS key')).toBe(':0\r\n');
  });

  it('need REPLACE for an existing key', () => {
    const rig = makeRig();
    rig.run('SET key v');
    rig.run('RPUSH list a');
    const payload = dump(rig, 'key');
    expect(rig.run(['RESTORE', 'list', '0', payload])).toBe(
      '-BUSYKEY Target key name already exists.\r\n',
    );
    expect(rig.run(['RESTORE', 'list', '0', payload, 'REPLACE'])).toBe('+OK\r\n');
    expect(rig.run('GET list')).toBe('$1\r\nv\r\n');
  });

  it('set the access clock from IDLETIME and FREQ', () => {
    const rig = makeRig();
    rig.run('SET key v');
    const payload = dump(rig, 'key');
    const db = rig.keyspace.databases[0]!;
    db.clock = Math.floor(RIG_START_MS / 1000) & 0xffffff;
    rig.run(['RESTORE', 'idle', '0', payload, 'IDLETIME', '1000']);
    expect(rig.run('OBJECT IDLETIME idle')).toBe(':1000\r\n');
    const counting = makeRig({ 'maxmemory-policy': 'allkeys-lfu' });
    counting.run(['RESTORE', 'used', '0', payload, 'FREQ', '100']);
    expect(counting.run('OBJECT FREQ used')).toBe(':100\r\n');
  });

  it("reject invalid arguments and payloads with Redis's errors", () => {
    const rig = makeRig();
    rig.run('SET key v');
    const payload = dump(rig, 'key');
    const error = (...rest: (string | Buffer)[]) => rig.run(['RESTORE', 'k', ...rest]);
    expect(error('-1', payload)).toBe('-ERR Invalid TTL value, must be >= 0\r\n');
    expect(error('x', payload)).toBe('-ERR value is not an integer or out of range\r\n');
    expect(error('0', payload, 'IDLETIME', '-1')).toBe(
      '-ERR Invalid IDLETIME value, must be >= 0\r\n',
    );
    expect(error('0', payload, 'FREQ', '256')).toBe(
      '-ERR Invalid FREQ value, must be >= 0 and <= 255\r\n',
    );
    expect(error('0', payload, 'FREQ', '1', 'IDLETIME', '1')).toBe('-ERR syntax error\r\n');
    const damaged = Buffer.from(payload);
    damaged[2]! ^= 1;
    const wrongFooter = '-ERR DUMP payload version or checksum are wrong\r\n';
    expect(error('0', damaged)).toBe(wrongFooter);
    expect(error('0', 'short')).toBe(wrongFooter);
    for (const body of [[], [99], [0, 5, 97], [10, 1, 0], [2, 0], [16, 3, 1, 2, 3], [247, 1, 2]]) {
      expect(error('0', sealed(...body)), body.join()).toBe('-ERR Bad data format\r\n');
    }
    expect(rig.run('EXISTS k')).toBe(':0\r\n');
  });

  it('a set restored with a duplicate member returns it only once in SDIFF and SUNION', () => {
    const rig = makeRig();
    Object.assign(rig.call.client.user, { skipsSanitizing: true });
    // A listpack of a, b, b: 7 bytes of header and terminator, 3 per member.
    const listpack = [16, 0, 0, 0, 3, 0, 0x81, 0x61, 2, 0x81, 0x62, 2, 0x81, 0x62, 2, 0xff];
    expect(rig.run(['RESTORE', 'set', '0', sealed(20, 16, ...listpack)])).toBe('+OK\r\n');
    expect(rig.run('SCARD set')).toBe(':3\r\n');
    expect(rig.run('SDIFF set')).toBe('*2\r\n$1\r\na\r\n$1\r\nb\r\n');
    expect(rig.run('SUNION set')).toBe('*2\r\n$1\r\na\r\n$1\r\nb\r\n');
  });

  it('accept a wrong checksum after DEBUG SET-SKIP-CHECKSUM-VALIDATION', () => {
    const rig = makeRig({ 'enable-debug-command': 'yes' });
    rig.run('SET key v');
    const payload = dump(rig, 'key');
    payload[2] = 119;
    rig.run('DEBUG SET-SKIP-CHECKSUM-VALIDATION 1');
    expect(rig.run(['RESTORE', 'k', '0', payload])).toBe('+OK\r\n');
    expect(rig.run('GET k')).toBe('$1\r\nw\r\n');
  });
});
