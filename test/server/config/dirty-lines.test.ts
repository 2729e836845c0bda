/** Slightly malformed config lines: they are either read as intended, or rejected with a hint. */
import { describe, expect, it } from 'vitest';
import { ConfigError, fatalConfigText } from '../../../src/server/config/config-error.js';
import { loadConfig } from '../../../src/server/config/file.js';
import { rewriteConfigText } from '../../../src/server/config/rewrite.js';
import { MemoryFiles, makeConfig } from './memory-files.js';

const FILE = '/redis.conf';
const NBSP = '\u00a0';

function load(text: string) {
  const config = makeConfig();
  const extras = loadConfig(config, new MemoryFiles({ [FILE]: text }), { configFile: FILE });
  return { config, values: config.values, ...extras };
}

function errorOf(action: () => unknown): ConfigError {
  try {
    action();
  } catch (error) {
    if (error instanceof ConfigError) return error;
    throw error;
  }
  throw new Error('it was taken');
}

const hintOf = (line: string) => errorOf(() => load(line)).hint;
const hintOfOptions = (optionsText: string) =>
  errorOf(() => loadConfig(makeConfig(), new MemoryFiles(), { optionsText })).hint;

describe('A "#" after a value', () => {
  it.each([
    'requirepass my #1secret',
    'requirepass secret # a comment',
    'requirepass "my" #1',
    'masterauth a #b',
    'masteruser a # b',
    'tls-key-file-pass a # b',
    'logfile my #1.log',
    'dbfilename a #b',
  ])('is refused where it may belong to the value: %s', (line) => {
    const error = errorOf(() => load(`${line}\n`));
    expect(error.reason).toBe('wrong number of arguments');
    const comment = line.includes('# ') ? line : line.replaceAll('"', '');
    const [name, value] = comment.split(/ (.*)/);
    expect(error.hint).toBe(
      'Quote a value that contains spaces. Put a comment on its own line. ' +
        `Write: ${name} "${/^(logfile|dbfilename)$/.test(name) ? value : 'VALUE'}"`,
    );
  });

  it('is never stripped from a user line', () => {
    const rules = { checkUser: (words: readonly string[]) => wrongDigest(words) };
    const files = new MemoryFiles({ [FILE]: 'user alice on >pw ~* # all keys\n' });
    const error = errorOf(() => loadConfig(makeConfig(), files, { configFile: FILE }, rules));
    expect(error.reason).toBe("Error in user declaration '#': bad digest");
    expect(error.hint).toBe('Put a comment on its own line.');
  });

  it("begins a comment if the directive's value cannot contain one", () => {
    const { values } = load('port 7000 #local\nmaxmemory 1gb # of 4\nlogfile a.log # ours\n');
    expect([values.port, values.maxmemory, values.logfile]).toEqual([7000, 1024 ** 3, 'a.log']);
  });
});

function wrongDigest(words: readonly string[]) {
  return words.includes('#') ? { rule: '#', reason: 'bad digest' } : undefined;
}

describe('A non-breaking space', () => {
  it('counts as whitespace around a name and its value', () => {
    const text = `${NBSP}port${NBSP}7000${NBSP}\nrequirepass${NBSP}"a${NBSP}b"\n${NBSP}# x\n`;
    const { values } = load(text);
    expect([values.port, values.requirepass]).toEqual([7000, `a${NBSP}b`]);
  });

  it('is kept inside a free-form value, with a warning', () => {
    const { values, warnings } = load(`\nrequirepass my${NBSP}secret\nport 1\n`);
    expect(values.requirepass).toBe(`my${NBSP}secret`);
    expect(warnings).toEqual([
      `WARNING: The value of 'requirepass' in line 2 of ${FILE} contains a non-breaking space ` +
        '(U+00A0), which looks like a plain character. If it was pasted by mistake, replace it with a space.',
    ]);
  });

  it('does not make CONFIG REWRITE discard the line', () => {
    const text = `port${NBSP}7000 # ours\n`;
    const { config } = load(text);
    config.set([['port', '7001']], { isLocal: true });
    expect(rewriteConfigText(text, config)).toMatch(/^port 7001 # ours\n/);
  });
});

describe('A config file from another platform', () => {
  const meant = 'port 7000\nrequirepass secret\n';
  it.each([
    ['a byte order mark', Buffer.from(`\ufeff${meant}`)],
    ['UTF-16', Buffer.from(`\ufeff${meant}`, 'utf16le')],
    [
      'line ends of old Macs, behind a comment',
      Buffer.from(`# ours\n${meant}`.replaceAll('\n', '\r')),
    ],
  ])('is read with %s', (_what, bytes) => {
    const config = makeConfig();
    loadConfig(config, new MemoryFiles(), { stdin: bytes });
    expect([config.values.port, config.values.requirepass]).toEqual([7000, 'secret']);
  });
});

describe('A rejected config line', () => {
  it.each([
    ['maxmemory 1 gb', 'maxmemory 1gb'],
    ['maxmemory 1.5gb', 'maxmemory 1536mb'],
    ['maxmemory 1GiB', 'maxmemory 1gb'],
    ['maxmemory 2TB', 'maxmemory 2048gb'],
    ['maxmemory 1,000,000', 'maxmemory 1000000'],
    ['maxmemory = 100mb', 'maxmemory 100mb'],
    ['maxmemory=100mb', 'maxmemory 100mb'],
    ['maxmemory: 100mb', 'maxmemory 100mb'],
    ['--port 6380', 'port 6380'],
    ['timeout 30s', 'timeout 30'],
    ['timeout 5 min', 'timeout 300'],
    ['cluster-node-timeout 15s', 'cluster-node-timeout 15000'],
    ['maxclients 10k', 'maxclients 10000'],
    ['save off', 'save ""'],
    ['appendonly true', 'appendonly yes'],
    ['loglevel warn', 'loglevel warning'],
    ['maxmemoryPolicy allkeys-lru', 'maxmemory-policy allkeys-lru'],
    ['maxmemory-policy allkeys_lru', 'maxmemory-policy allkeys-lru'],
    ['apendonly yes', 'appendonly yes'],
    ['host 10.0.0.1', 'bind 10.0.0.1'],
    ['password secret', 'requirepass "VALUE"'],
    ['requirepass', 'requirepass ""'],
    ['bind 127.0.0.1:6380', 'bind 127.0.0.1'],
    ['bind 127.0.0.1,[::1]:6380', 'bind 127.0.0.1 ::1'],
    ['replicaof 10.0.0.1:6379', 'replicaof 10.0.0.1 6379'],
  ])('gets a hint with the correct form: %s', (line, right) => {
    expect(hintOf(line)).toMatch(new RegExp(`(?:^|\\. )Write: ${right.replace('"', '\\"')}$`));
    load(right);
  });

  it('gets no hint if no correction is known', () => {
    for (const line of ['blablub 3', 'port abc', 'save 900']) expect(hintOf(line)).toBeUndefined();
  });

  it('with a percentage for maxmemory gets a hint with an absolute size', () => {
    expect(hintOf('maxmemory 50%')).toMatch(/cannot be a percentage\. Write: maxmemory \d+[mg]b$/);
  });

  it('gets a hint about typographic quotes, control characters and unbalanced quotes', () => {
    expect(hintOf('save \u201c\u201d')).toContain('contains a typographic quote (U+201C)');
    expect(hintOf('port \u001b[31m7000')).toContain('contains a control character (U+001B)');
    expect(hintOf("requirepass it's")).toContain('in the other kind of quotes');
  });

  it('from the command line gets its hint in option syntax', () => {
    expect(hintOfOptions('prot 6380 ')).toMatch(/Write: --port 6380$/);
    expect(hintOfOptions('tls yes ')).toMatch(/Write: --tls$/);
    expect(hintOfOptions('port=6380 ')).toMatch(/Write: --port 6380$/);
    expect(hintOfOptions('"-p" "6380" ')).toBe(
      '"-p" is an option of redis-cli. Write: --port 6380',
    );
    expect(hintOfOptions('maxmemory "1" "gb" ')).toMatch(/Write: --maxmemory 1gb$/);
    expect(hintOfOptions('port "1" "-a" "x" ')).toMatch(/"-a" .* Write: --requirepass "VALUE"$/);
    expect(hintOfOptions('requirepass=x "--save" "" ')).toMatch(/Write: --requirepass "VALUE"$/);
    expect(hintOfOptions('port=1 "--maxmemory=1gb" ')).toMatch(/Write: --port 1$/);
    expect(hintOfOptions('"-c" "redis.conf" ')).toMatch(
      /^Give the configuration file as the first arg/,
    );
    expect(hintOfOptions('config "redis.conf" ')).toMatch(
      /^Give the configuration file as the first arg/,
    );
  });

  it('may be an option that was mistaken for a config file', () => {
    const hintOfFile = (configFile: string) =>
      errorOf(() => loadConfig(makeConfig(), new MemoryFiles(), { configFile })).hint;
    expect(hintOfFile('/home/port')).toBe('An option begins with two dashes. Write: --port');
    expect(hintOfFile('/home/\u2013port')).toContain('This is a typographic dash (U+2013)');
    expect(hintOfFile('/home/6380')).toBe('Set the port with an option. Write: --port 6380');
    expect(hintOfFile('/home/redis.conf')).toBeUndefined();
  });

  it('has its hint after the standard error lines that tools parse', () => {
    const text = fatalConfigText(
      errorOf(() => load('appendonly on\n')),
      '7.2.6',
    );
    expect(text.split('\n').slice(2)).toEqual([
      'Reading the configuration file, at line 1',
      ">>> 'appendonly on'",
      "argument must be 'yes' or 'no'",
      'Write: appendonly yes',
      `(${FILE})`,
      '',
    ]);
  });
});

it('A Valkey directive is accepted and kept by CONFIG REWRITE, with a warning if it asks for a missing feature', () => {
  const { warnings } = load('dual-channel-replication-enabled no\nevents-per-io-thread 64\n');
  expect(warnings).toEqual([
    "WARNING: 'events-per-io-thread' is a directive of another server, and has no effect in respd.",
  ]);
  const line = 'events-per-io-thread 64\n';
  expect(rewriteConfigText(line, makeConfig())).toMatch(new RegExp(`^${line}`));
});

describe('The directives of Redis 8.12 and Valkey 9.2', () => {
  it('load without a warning at their defaults', () => {
    const { warnings } = load(`
      hash-min-template-entries 0
      hash-max-template-entries 0
      hash-rdb-load-min-template-entries 0
      bitmap-default-roaring no
      off-cpu-tracking yes
      stream-stats no
      cluster-bus-port-protected-mode no
      repl-compression 0
      preload-file ""
      repl-compression no
      rdb-version-check strict
      forkless-policy require-fork
      io-threads-client-types all
      config-rewrite-source-aware no
      maxmemory-eval-scripts 0
      tls-groups-mode permissive
      aof-integrity-check no
      aof-offload-write-timeout 2000 15000
      aof-replication-offset no
      bio-aof-offload-enabled no
      hotkeys-top-k 0`);
    expect(warnings).toEqual([]);
  });

  it.each([
    'io-threads-client-types "normal replication-compressed"',
    'io-threads-client-types normal replica',
    'json-rdb-dictionary-max-memory-percent 99',
    'enable-script-debug no',
    'tls-alt-cert-file /a.crt',
    'rdma-bind 10.0.0.1 10.0.0.2',
  ])('load %s with a warning', (line) => {
    expect(load(line).warnings).toEqual([expect.stringContaining('has no effect in respd')]);
  });

  it('warn of a value that respd replaces', () => {
    const { values, warnings } = load('rdbcompression no\nrdbcompression ZSTD');
    expect(values.rdbcompression).toBe(true);
    expect(warnings).toEqual(["WARNING: respd reads Valkey's 'rdbcompression zstd' as 'yes'."]);
  });

  it.each(['preload-file rdb:/a.rdb', 'tls-expected-peer-name a', 'tls-groups-mode strict'])(
    'do not ignore %s',
    (line) => {
      expect(() => load(line)).toThrow('does not support');
    },
  );
});
