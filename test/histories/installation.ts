/**
 * One server with its options and files, on which a history runs. Each operation returns what the
 * operator sees, in words that are the same for all servers. One that does not apply, such as a
 * write while the server is stopped, does nothing. So any part of a history is a history too.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { infoField } from '../support/info.js';
import { successorProgram } from '../support/redis-8-valkey.js';
import { type Arg, type RespClient, showReply, text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import { until } from '../support/wait.js';
import { DataFolder } from './data-folder.js';

export interface Programs {
  readonly server: readonly string[];
  readonly checkAof: readonly string[];
  readonly unknownOptions: readonly string[];
  readonly isRedis?: boolean;
}

export const NEW_OPTIONS = ['aof-checksum', 'keep-previous-files'];

export function respdIn(dist: string, unknownOptions: string[] = []): Programs {
  // Node.js would parse those certificates at every start.
  const node = ['env', '-u', 'NODE_EXTRA_CA_CERTS', process.execPath];
  const program = (name: string) => [...node, join(dist, name)];
  return { server: program('main.js'), checkAof: program('check-aof.js'), unknownOptions };
}

export function redis(): Programs {
  const server = successorProgram('REDIS_8_SERVER');
  const checkAof = [join(dirname(server), 'redis-check-aof')];
  return { server: [server], checkAof, unknownOptions: NEW_OPTIONS, isRedis: true };
}

export const REFUSED = 'refused';
export type Seen = string | undefined;

/** Under `everysec`, Redis may reply before it has written its AOF buffer. */
const BUSY =
  /^(rdb_bgsave_in_progress|aof_rewrite_(in_progress|scheduled)|aof_buffer_length):[^0]/m;

export class Installation {
  readonly files: DataFolder;
  /** The output of the latest program, for the report of a failure. */
  log = () => '';
  /** Unix seconds. */
  notedTime = 1;
  private running?: { process: ServerProcess; client: RespClient; programs: Programs };
  private readonly options: Record<string, string> = {
    appendonly: 'yes',
    appenddirname: 'appendonlydir',
    appendfilename: 'appendonly.aof',
    dbfilename: 'dump.rdb',
    save: '',
    'enable-debug-command': 'yes',
    'enable-protected-configs': 'yes',
  };

  constructor(
    private readonly root: string,
    private readonly own: Programs,
  ) {
    this.files = new DataFolder(join(root, 'data'), this.options);
    mkdirSync(this.files.dir);
  }

  async start(programs = this.own): Promise<Seen> {
    if (this.running) return;
    const { files, options } = this;
    files.beforeStart();
    const args = Object.entries({ ...options, dir: files.dir })
      .filter(([name]) => !programs.unknownOptions.includes(name))
      .flatMap(([name, value]) => [`--${name}`, value]);
    // respd makes a missing AOF from the RDB file. With Redis, that is the operator's job.
    const hasOnlyRdb = !existsSync(files.manifest) && files.find('RDB file').length > 0;
    const mustConvert = programs.isRedis && options.appendonly === 'yes' && hasOnlyRdb;
    if (mustConvert) args.push('--appendonly', 'no');
    const process = ServerProcess.other(programs.server, this.root, ...args);
    this.log = () => process.output;
    try {
      await process.ready();
    } catch (error) {
      if ((await process.kill()).signal !== null) throw error;
      return REFUSED;
    }
    const client = await process.connect();
    this.running = { process, client, programs };
    if (mustConvert) await this.configure('appendonly', 'yes');
    const requests = ['DBSIZE', 'GET counter', 'DEBUG DIGEST'];
    const replies = requests.map(async (request) => `${request} ${await text(client, request)}`);
    return (await Promise.all(replies)).join(', ');
  }

  /** @param how a signal or a command. A server that refuses it is killed. */
  async stop(how: string): Promise<Seen> {
    if (!this.running) return;
    const { client, process } = this.running;
    this.running = undefined;
    const isSignal = how.startsWith('SIG');
    if (isSignal) void process.kill(how as NodeJS.Signals);
    const refusal = isSignal ? process.logs(/errors trying to shut/i) : text(client, how);
    const seen = await refusal.then(() => REFUSED).catch(() => process.ended.then(() => 'ok'));
    client.close();
    await process.kill();
    return seen;
  }

  /** Waits for the commands' background work too. @param status the INFO field with its result */
  async send(commands: readonly Arg[][], status?: string): Promise<Seen> {
    if (!this.running) return;
    const { client } = this.running;
    const error = (await client.pipeline(commands)).find(({ reply }) => reply.kind === 'error');
    if (error) return `${REFUSED} with ${showReply(error.reply).split(' ')[0]}`;
    const info = () => text(client, 'INFO persistence');
    await until(async () => !BUSY.test(await info()), { intervalMs: 30 });
    return status && infoField(await info(), status) !== 'ok' ? REFUSED : 'ok';
  }

  /** Changes the option for later starts, and in the running server. */
  async configure(name: string, value: string): Promise<Seen> {
    const isUnknown = this.running?.programs.unknownOptions.includes(name);
    const seen = isUnknown ? 'ok' : await this.send([['CONFIG', 'SET', name, value]]);
    if (!seen?.startsWith(REFUSED)) this.options[name] = value;
    return seen;
  }

  /** Later writes get a later timestamp, also from a server that caches the time. */
  async noteTime(): Promise<void> {
    this.notedTime = Math.floor(Date.now() / 1000);
    await setTimeout(1200 - (Date.now() % 1000));
  }

  async checkAof(args: readonly string[], programs = this.own): Promise<Seen> {
    if (this.running) return;
    const [program, ...before] = programs.checkAof;
    return new Promise((resolve) => {
      const tool = execFile(program, [...before, ...args, this.files.manifest], (error, output) => {
        this.log = () => output;
        resolve(error ? REFUSED : 'ok');
      });
      // The tool may exit without asking.
      tool.stdin!.on('error', () => {}).end('y\n');
    });
  }
}
