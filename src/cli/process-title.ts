/** The process's title (`proc-title-template`), which `ps` shows, and its name, for `pidof`. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { ServerApi } from '../server/api/server.js';
import { expandTitle } from '../server/config/value-checks.js';

export function setProcessTitle(server: ServerApi, configFile: string | undefined): void {
  const path = process.argv[1] ?? 'respd';
  const name = programName(path);
  const { 'set-proc-title': hasTitle, 'proc-title-template': template } = server.config.values;
  const startsWithProgram = template.trimStart().startsWith('{title}');
  if (hasTitle) {
    applyTemplate(server, path, configFile);
    // A title is cut to the length of the command line, where the path may have been relative.
    if (startsWithProgram && !process.title.includes(path)) applyTemplate(server, name, configFile);
  }
  // Except under Redis's names, a name that a template has chosen stays.
  if (!hasTitle || startsWithProgram || /^(?:redis|valkey)/.test(name)) setName(name);
}

/** Package managers start the program through a link, or by its file in `bin` or `dist`. */
function programName(path: string): string {
  const name = basename(path).replace(/\.c?js$/, '');
  return name === 'main' ? 'respd' : name;
}

/**
 * On Linux, the process is named after Node.js, or after the first 15 bytes of its title. Redis
 * keeps the name of its program.
 */
function setName(name: string): void {
  if (process.platform !== 'linux') return;
  try {
    // Debian's pidof reads the name only if argv[0] has a space. Without a title, joining the
    // arguments gives it one, and `ps` shows the same as before.
    process.title = readFileSync('/proc/self/cmdline', 'utf8').replaceAll('\0', ' ').trimEnd();
    writeFileSync('/proc/thread-self/comm', name);
  } catch {
    // /proc is missing or read-only.
  }
}

function applyTemplate(
  { config: { values }, mode }: ServerApi,
  program: string,
  configFile: string | undefined,
): void {
  const { bind, port } = values;
  const address = bind[0] ?? (values.unixsocket || '*');
  const fields: Record<string, string> = {
    title: program,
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
