/** Nodes that speak different versions of the peer codec, and the nodes.conf of respd 0.3.0. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import * as codec from '../../../src/cluster/fan-out/codec.js';
import { RespClient } from '../../../src/server/network/resp-client.js';
import { Opened } from '../../support/opened.js';
import { run } from '../../support/resp-client.js';
import { Nodes } from '../nodes.js';
import { ALL, COUNT, idOf, shardName, startIndexed } from './rig.js';

const opened = new Opened();
const nodes = new Nodes(opened);
afterEach(() => void vi.restoreAllMocks());

test('a node with a later codec is spoken to in this version', async () => {
  const { send } = RespClient.prototype;
  vi.spyOn(RespClient.prototype, 'send').mockImplementation(function (this, words, onReply) {
    send.call(this, words, words[2] === 'LOGIN' ? () => onReply(codec.VERSION + 1) : onReply);
  });
  const encode = vi.spyOn(codec, 'encode');
  const { masters, once } = await startIndexed(opened);
  expect(await once(masters[1], COUNT)).toBe(ALL);
  expect(await once(masters[2], 'FT.DROPINDEX idx DD')).toBe('+OK');
  expect(new Set(encode.mock.calls.map((args) => args[1]))).toEqual(new Set([codec.VERSION]));
});

test.each([
  ['question', 'FT.DROPINDEX idx'],
  ['isMaster', 'FT.DROPINDEX idx'],
  ['obstacle', COUNT],
])('a message with "%s" in an unknown version fails only its request', async (field, request) => {
  const { masters, once } = await startIndexed(opened, { masters: 2 });
  const ownId = idOf(masters[0]);
  const { encode } = codec;
  const spy = vi.spyOn(codec, 'encode').mockImplementation((value, version) => {
    const message = encode(value, version);
    return message.includes(field) && !message.includes(ownId) ? encode(value, 99) : message;
  });
  const reply = await once(masters[0], request);
  spy.mockRestore();
  expect(reply).toContain(`-ERR ${shardName(masters[1])}`);
  expect(reply).toContain('cannot be decoded');
  expect(await once(masters[1], COUNT)).toBe(ALL);
});

test('a tombstone in the nodes.conf of 0.3.0 drops its index, and no key', async () => {
  const dirs = [opened.folder(), opened.folder()];
  let count = 0;
  const [first, second] = await nodes.masters(2, () => ({ dir: dirs[count++], save: '' }));
  await run(first.client, 'FT.CREATE idx SCHEMA t TEXT', 'FT.CREATE kept SCHEMA t TEXT');
  await run(first.client, 'HSET b t word', 'CONFIG SET cluster-query-scope node');
  await run(first.client, 'FT.DROPINDEX idx', 'SAVE', 'CLUSTER SAVECONFIG');
  await run(second.client, 'HSET a t word');
  const ports = { port: first.server.port, 'cluster-port': first.busPort };
  await nodes.stop(first);
  const path = join(dirs[0], 'nodes.conf');
  const additions = / created \S+|^vars definition cluster:.*\n/gm;
  writeFileSync(path, readFileSync(path, 'latin1').replace(additions, ''));
  appendFileSync(path, `vars definition ${btoa('index idx')},4000000000000000,\n`);
  const restarted = await nodes.start({ dir: dirs[0], save: '', ...ports });
  await nodes.untilUp();
  for (const node of [restarted, second]) await nodes.until(node, 'FT._LIST', /^\W*kept\W*$/);
  expect(await restarted.ask('FT.SEARCH kept * LIMIT 0 0')).toBe('[:2]');
});
