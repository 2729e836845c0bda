/** The process's title (`proc-title-template`), which `ps` shows, and its name, for `pidof`. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { ServerApi } from '../server/api/server.js';
import { expandTitle } from '../server/config/value-checks.js';

export function setProcessTitle(server: ServerApi, configFile: string | undefined): void {
  applyTemplate(server, configFile);
  restoreName();
}

/**
 * On Linux, the process is named after Node.js, or after the first 15 bytes of its title. Redis
 * keeps the name of its program. As `respd`, a name that a template has chosen stays.
 */
function restoreName(): void {
  const program = process.argv[1] ?? '';
  const name = basename(program);
  const isRespd = name.startsWith('respd') && process.title.startsWith(program);
  if (process.platform !== 'linux' || !(isRespd || /^(?:redis|valkey)/.test(name))) return;
  try {
    // Debian's pidof reads the name only if argv[0] has a space. Without a title, joining the
    // arguments gives it one, and `ps` shows the same as before.
    process.title = readFileSync('/proc/self/cmdline', 'utf8').replaceAll('\0', ' ').trimEnd();
    writeFileSync('/proc/thread-self/comm', name);
  } catch {
    // /proc is missing or read-only.
  }
}

function applyTemplate({ config, mode }: ServerApi, configFile: string | undefined): void {
  const { values } = config;
  if (!values['set-proc-title']) return;
  const { bind, port } = values;
  const address = bind[0] ?? (values.unixsocket || '*');
  const fields: Record<string, string> = {
    title: process.argv[1] ?? 'respd',
    'listen-addr': `${address === '*' ? '*' : address}:${port}`,
    'server-mode': mode === 'standalone' ? '' : `[${mode}]`,
    port: String(port),
    'tls-port': String(values['tls-port']),
    unixsocket: values.unixsocket ?? '',
    'config-file': configFile ?? '',
  };
  const title = expandTitle(values['proc-title-template'], (name) => fields[name]);
  if (title !== undefined) process.title = title.trimEnd();
}
