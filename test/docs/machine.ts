/** A machine for the manual's shell commands: its folders are temporary, and `systemctl` is a script. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { distFile } from '../support/dist.js';
import type { Opened } from '../support/opened.js';
import { findRedisServer } from '../support/real-redis.js';
import { execFileSync } from '../support/run-sync.js';

const BLOCK = /<!-- commands: (.*?) -->\n```sh\n([\s\S]*?)```/g;

export const readPage = (name: string) =>
  readFileSync(new URL(`../../docs/${name}.md`, import.meta.url), 'utf8');

/** The fences of these pages that are marked `<!-- commands: NAME -->`. */
export function blocksOf(...pages: string[]): Map<string, string> {
  const text = pages.map(readPage).join('');
  return new Map([...text.matchAll(BLOCK)].map(([, name, code]) => [name!, code!]));
}

export class Machine {
  readonly root: string;

  /** @param env the variables of its shell */
  constructor(
    opened: Opened,
    readonly env: Record<string, string> = {},
  ) {
    const root = opened.folder();
    this.root = root;
    for (const name of ['bin', 'backup', 'var/lib/respd', 'var/log/respd'])
      mkdirSync(join(root, name), { recursive: true });
    const node = (file: string) => `exec '${process.execPath}' '${distFile(file)}'`;
    this.program(
      'respd',
      `case "$1 $2" in
         "cli -h") ;;
         cli*|doctor*|restore*) tool=$1; shift; set -- $tool -s '${root}/s' "$@" ;;
       esac
       ${node('main.js')} "$@"`,
    );
    this.program('respd-check-aof', `${node('check-aof.js')} "$@"`);
    this.program('respd-check-rdb', `${node('check-rdb.js')} "$@"`);
    this.program(
      'systemctl',
      `set -e
       case $* in 'disable --now respd') set stop ;; enable*|disable*) exit ;; esac
       if [ "$1" != start ] && [ -e '${root}/pid' ]; then
         kill $(cat '${root}/pid')
         while [ -e '${root}/pid' ]; do sleep 0.05; done
       fi
       if [ "$1" = stop ]; then exit; fi
       if [ "$2" = respd ]; then respd '${root}/conf'; exit; fi
       '${findRedisServer()}' '${root}/conf'
       until respd cli PING | grep -q PONG; do sleep 0.05; done`,
    );
    opened.keep({ close: () => this.run('systemctl stop respd') });
  }

  /** Runs shell commands in which the folders of the manual are this machine's. */
  run(commands: string): string {
    return execFileSync('sh', ['-ec', this.localize(commands)], this.options);
  }

  /** Like `run`, while the test's own clients continue. */
  async runAsync(commands: string): Promise<string> {
    return (await promisify(execFile)('sh', ['-ec', this.localize(commands)], this.options)).stdout;
  }

  private get options() {
    const env = { ...process.env, ...this.env, PATH: `${this.root}/bin:${process.env['PATH']}` };
    return { encoding: 'utf8', env } as const;
  }

  configure(...lines: string[]): void {
    const all = [
      'port 0',
      `unixsocket ${this.root}/s`,
      'dir /var/lib/respd',
      'logfile /var/log/respd/respd.log',
      `pidfile ${this.root}/pid`,
      'daemonize yes',
      'save 3600 1',
      'repl-diskless-sync-delay 0',
      ...lines,
    ];
    writeFileSync(join(this.root, 'conf'), this.localize(`${all.join('\n')}\n`));
  }

  /** With deploy/respd.conf. */
  configureProduction(...lines: string[]): void {
    const example = new URL('../../deploy/respd.conf', import.meta.url);
    this.configure(readFileSync(example, 'utf8'), ...lines);
  }

  private localize(text: string): string {
    return text
      .replace(/\/etc\/(respd|redis)\/\1\.conf/g, `${this.root}/conf`)
      .replace(/(?<!\w)\/(var\/lib\/respd|var\/log\/respd|backup)/g, `${this.root}/$1`);
  }

  private program(name: string, script: string): void {
    writeFileSync(join(this.root, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
}
