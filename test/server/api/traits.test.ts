/** Traits: their declarations, and the callers that treat commands differently because of them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { moduleCommands } from '../../../src/modules/index.js';
import { CommandBit } from '../../../src/server/api/command-table.js';
import { Trait } from '../../../src/server/api/traits.js';
import { CommandTable } from '../../../src/server/command-table/command-table.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();
const table = new CommandTable([...coreCommands, ...moduleCommands]);

async function startHttp() {
  const server = await opened.server({ 'http-port': 'any', 'http-token': 'token' });
  const pipeline = async (...lines: string[]): Promise<unknown> => {
    const response = await fetch(`http://127.0.0.1:${server.httpPort}/pipeline`, {
      method: 'POST',
      headers: { authorization: 'Bearer token' },
      body: JSON.stringify(lines.map((line) => line.split(' '))),
    });
    return response.json();
  };
  return { server, pipeline };
}

test("a subcommand has its container's traits besides its own", () => {
  expect(table.byName('client|reply')!.has(Trait.Handshake)).toBe(true);
  expect(table.byName('client|reply')!.has(Trait.BreaksRequestReply)).toBe(true);
  expect(table.byName('client')!.has(Trait.BreaksRequestReply)).toBe(false);
});

test('the heap guard checks every command that keeps its arguments', () => {
  const unchecked = table.everything.filter(
    (command) =>
      command.has(Trait.KeepsArguments) &&
      !command.has(Trait.GrowsHeap) &&
      (command.bits & CommandBit.DenyOom) === 0,
  );
  expect(unchecked.map(({ fullName }) => fullName)).toEqual([]);
});

test.each(['SELECT 1', 'CLIENT REPLY OFF', 'CLUSTER SYNCSLOTS PREPARE 1', 'CLUSTER PEER HELLO'])(
  '%s is rejected both over HTTP and by call()',
  async (line) => {
    const { server, pipeline } = await startHttp();
    expect(await pipeline(line)).toEqual([
      { error: expect.stringContaining('needs a persistent connection') },
    ]);
    expect(() => server.call(...line.split(' '))).toThrow('needs a connection');
  },
);

test('an HTTP pipeline has connection state, which call() lacks', async () => {
  const { server, pipeline } = await startHttp();
  const lines = ['HIMPORT PREPARE set field', 'HIMPORT SET k set value', 'CLIENT SETNAME n'];
  expect(await pipeline(...lines)).toEqual(lines.map(() => ({ result: 'OK' })));
  for (const line of lines)
    expect(() => server.call(...line.split(' '))).toThrow('needs a connection');
});

test('a transaction in dataFile that QUIT cuts off is an error', async () => {
  const dataFile = join(opened.folder(), 'data.redis');
  writeFileSync(dataFile, 'MULTI\nSET k v\nQUIT\n');
  await expect(opened.server({ dataFile })).rejects.toThrow('this MULTI has no EXEC');
});
