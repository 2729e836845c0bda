/** The process's title (`proc-title-template`), which `ps` shows, and its name, for `pidof`. */
import type { ServerApi } from '../server/api/server.js';
import { expandTitle } from '../server/config/value-checks.js';
import { programName, setName } from './process-name.js';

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
