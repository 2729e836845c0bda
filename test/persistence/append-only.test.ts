/** The AOF on a fake disk that the test controls: what replies wait for. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Server } from '../../src/app/server.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Config } from '../../src/server/config/config.js';
import type { DirectiveOptions } from '../../src/server/config/directives/index.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { FakeDisk } from '../formats/aof/fake-disk.js';
import { pair } from '../support/connection.js';
import { setDirective } from '../support/set-directive.js';
import { turns } from '../support/wait.js';
import { RigClient } from '../support/waiting-rig.js';

const DIR = process.cwd();
const FOLDER = `${DIR}/appendonlydir`;
const INCR = `${FOLDER}/appendonly.aof.1.incr.aof`;
const BEGINNING = '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n';
/** Event-loop iterations that a request and its reply need to cross the in-memory connection. */
const TURNS = 6;

let disk: FakeDisk;
let clock: ManualClock;
let server: Server;
let exitCode: number | undefined;

async function begin(directives: DirectiveOptions): Promise<void> {
  disk = new FakeDisk();
  clock = new ManualClock(1_700_000_000_000);
  exitCode = undefined;
  disk.makeFolder(FOLDER);
  disk.put(`${FOLDER}/appendonly.aof.manifest`, 'file appendonly.aof.1.incr.aof seq 1 type i\n');
  disk.put(INCR, BEGINNING);
  const config = new Config({ workingDirectory: DIR, directories: nodeFiles() });
  for (const [name, value] of Object.entries({ save: [], appendonly: true, ...directives })) {
    setDirective(config, name, value);
  }
  server = new Server({
    config,
    clock,
    log: silentLog,
    disk: disk,
    onStopped: (code) => {
      exitCode = code;
    },
  });
  expect(await server.load()).toBe(true);
  server.begin();
}

function connect(): RigClient {
  const [mine, its] = pair();
  server.attach(its);
  return new RigClient(mine);
}

const settle = () => turns(TURNS);

async function ask(client: RigClient, ...requests: string[]): Promise<string> {
  client.send(...requests);
  await settle();
  return client.taken();
}

async function advance(ms: number): Promise<void> {
  clock.advance(ms);
  await settle();
}

function appended(): string {
  return disk
    .text(INCR)!
    .slice(BEGINNING.length)
    .replaceAll(/\*\d+\r\n|\$\d+\r\n/g, '');
}

afterEach(() => server.stop());

describe('a reply to a client that has written', () => {
  let one: RigClient;

  beforeEach(async () => {
    await begin({});
    one = connect();
  });

  async function startBlockingSync(): Promise<void> {
    await ask(one, 'SET a 1');
    await advance(1100);
    server.appendOnly.file.writer.slowSyncs.wrote(1e9);
    disk.finishSyncs();
    await ask(one, 'SET a 1');
    await advance(1100);
    expect(disk.laterSyncs).toHaveLength(1);
  }

  it('is sent after the write has reached the AOF', async () => {
    disk.before = (operation) => {
      if (operation === 'write') expect(one.taken()).toBe('');
    };
    expect(await ask(one, 'SET a 1', 'SET b 2')).toBe('+OK +OK');
    expect(appended()).toBe('SELECT\r\n0\r\nSET\r\na\r\n1\r\nSET\r\nb\r\n2\r\n');
    expect(disk.log.filter((line) => line === `write ${INCR}`)).toHaveLength(1);
  });

  it('is not delayed by a slow fsync', async () => {
    await ask(one, 'SET a 1');
    await advance(1100);
    expect(disk.laterSyncs).toHaveLength(1);
    expect(await ask(one, 'SET a 2')).toBe('+OK');
    expect(appended()).toContain('\r\n2\r\n');
  });

  it('waits during an fsync that blocks writes, but replies to other clients do not', async () => {
    await startBlockingSync();
    const reader = connect();
    expect(await ask(one, 'SET a 2', 'GET a')).toBe('');
    expect(await ask(reader, 'GET a', 'PING')).toBe('$1 2 +PONG');
    await advance(500);
    expect(one.taken()).toBe('');
    expect(appended()).not.toContain('\r\n2\r\n');
    disk.laterSyncs.shift()!();
    await settle();
    expect(one.taken()).toBe('+OK $1 2');
    expect(appended()).toContain('\r\n2\r\n');
  });

  it('is followed by an fsync a second later, even if the system clock was set back', async () => {
    clock.ms -= 3_600_000;
    await ask(one, 'SET a 1');
    await advance(1100);
    expect(disk.laterSyncs).toHaveLength(1);
  });

  it('is sent after two seconds of a stalled fsync, which counts as a delayed fsync', async () => {
    await startBlockingSync();
    expect(await ask(one, 'SET a 2')).toBe('');
    await advance(2100);
    expect(one.taken()).toBe('+OK');
    expect(server.appendOnly.file.writer.slowSyncs.delayed).toBe(1);
  });

  it('is sent during an fsync if the client has written nothing since it began', async () => {
    await ask(one, 'SET a 1');
    await advance(1100);
    expect(await ask(one, 'GET a')).toBe('$1 1');
  });
});

describe('a full disk under the AOF', () => {
  let one: RigClient;

  beforeEach(async () => {
    await begin({});
    one = connect();
    disk.before = (operation) => {
      if (operation === 'write') throw Object.assign(new Error('full'), { code: 'ENOSPC' });
    };
    await ask(one, 'SET a 1');
  });

  it('makes writes and PING fail with -MISCONF, while reads are served', async () => {
    const refusal = '-MISCONF Errors writing to the AOF file: No space left on device';
    expect(await ask(one, 'SET a 2', 'PING', 'GET a')).toBe(`${refusal} ${refusal} $1 1`);
    expect(await ask(one, 'MULTI', 'SET a 2', 'EXEC')).toContain('-EXECABORT');
    expect(server.info.render(['persistence'])).toContain('aof_last_write_status:err');
  });

  it('gets the buffered commands once it has space again', async () => {
    disk.before = () => {};
    await advance(1100);
    disk.laterSyncs.shift()!();
    expect(await ask(one, 'SET a 2')).toBe('+OK');
    expect(appended()).toBe('SELECT\r\n0\r\nSET\r\na\r\n1\r\nSET\r\na\r\n2\r\n');
    expect(server.info.render(['persistence'])).toContain('aof_last_write_status:ok');
  });

  it('no longer blocks writes once appendonly is off', async () => {
    expect(await ask(one, 'CONFIG SET appendonly no', 'SET a 2')).toBe('+OK +OK');
  });
});

describe('a failed AOF fsync', () => {
  it('with appendfsync always exits the server before the write is acknowledged or replicated', async () => {
    await begin({ appendfsync: 'always' });
    const [one, replica] = [connect(), connect()];
    const { counters, history, stream } = server.replication;
    stream.open();
    await ask(replica, `PSYNC ${history.id} ${history.offset + 1}`);
    expect(await ask(one, 'SET a 1')).toBe('+OK');
    expect(replica.taken()).toContain('SET');
    const { outputBytes } = counters;
    disk.before = (operation) => {
      if (operation === 'sync') throw Object.assign(new Error('bad'), { code: 'EIO' });
    };
    expect(await ask(one, 'SET a 2')).toBe('');
    expect(counters.outputBytes).toBe(outputBytes);
    expect(exitCode).toBe(1);
  });
});

describe('WAITAOF', () => {
  it("blocks until the client's writes are fsynced", async () => {
    await begin({});
    const one = connect();
    expect(await ask(one, 'WAITAOF 1 0 0')).toBe('*2 :1 :0');
    expect(await ask(one, 'SET a 1', 'WAITAOF 1 0 0')).toBe('+OK');
    await advance(1100);
    expect(one.taken()).toBe('');
    disk.laterSyncs.shift()!();
    await settle();
    expect(one.taken()).toBe('*2 :1 :0');
    expect(await ask(one, 'SET a 1', 'MULTI', 'WAITAOF 1 0 0', 'EXEC')).toContain('*1 *2 :0 :0');
  });

  it('replies with the current counts when it times out', async () => {
    await begin({});
    const one = connect();
    expect(await ask(one, 'SET a 1', 'WAITAOF 0 1 50')).toBe('+OK');
    await advance(60);
    expect(one.taken()).toBe('*2 :0 :0');
  });

  it('has nothing to wait for with appendfsync always', async () => {
    await begin({ appendfsync: 'always' });
    expect(await ask(connect(), 'SET a 1', 'WAITAOF 1 0 0')).toBe('+OK *2 :1 :0');
  });

  it('with numlocal fails if appendonly is off, or is turned off while it blocks', async () => {
    await begin({});
    const one = connect();
    await ask(one, 'SET a 1', 'WAITAOF 1 0 0');
    const refusal = '-ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.';
    await ask(connect(), 'CONFIG SET appendonly no');
    expect(one.taken()).toBe(refusal);
    expect(await ask(one, 'WAITAOF 1 0 0', 'WAITAOF 0 0 0')).toBe(`${refusal} *2 :0 :0`);
    expect(await ask(one, 'WAITAOF 2 0 0')).toBe(
      '-ERR value is out of range, value must between 0 and 1',
    );
  });
});

describe('stopping the server', () => {
  it('fsyncs and closes the AOF', async () => {
    await begin({ appendfsync: 'no' });
    await ask(connect(), 'SET a 1');
    await server.stop();
    expect(disk.synced(INCR)!.toString()).toContain('SET');
    expect(disk.log.at(-1)).toBe(`close ${INCR}`);
  });
});
