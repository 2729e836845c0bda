/** Explains why the command of `respd run` may have used another server, or none. */

import { readFileSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { DEFAULT_PORT } from '../../library/environment.js';
import { trySystem } from '../../platform/try-system.js';
import { fileText, linesOf } from '../../server/config/config-lines.js';

const PROBE_MS = 200;
const ENV_FILES = ['.env', '.env.local', '.env.development', '.env.test'];
const ADDRESS = /^(?:export\s+)?(\w*REDIS_(?:URL|HOST|PORT)(?=\s*=)|\w+(?=\s*=.*rediss?:\/\/))/;

/** @param port that of our server */
export async function likelyCauses(port: number, usualPort = DEFAULT_PORT): Promise<string[]> {
  // Only names are shown, because a value may contain a password.
  const causes = ENV_FILES.flatMap((file) => {
    const names = linesIn(file).flatMap((line) => ADDRESS.exec(line)?.[1] ?? []);
    return names.length === 0 ? [] : `${file} sets ${names.join(', ')}, which may take precedence.`;
  });
  if (port !== usualPort && (await isListening(usualPort)))
    causes.unshift(`Another server listens on port ${usualPort}, and the command may be using it.`);
  return causes;
}

export function missedText(port: number, causes: readonly string[]): string {
  const remedy = `${port === DEFAULT_PORT ? '' : `--port ${DEFAULT_PORT} or `}--env 'NAME={url}'`;
  const advice = `If the command does not read REDIS_URL, use ${remedy}.`;
  return [`No client has connected to port ${port}.`, ...causes, advice].join(' ');
}

function linesIn(file: string): string[] {
  // Some secret managers put a pipe there, which would block.
  const bytes = trySystem(() => statSync(file).isFile() && readFileSync(file));
  return bytes ? linesOf(fileText(bytes)) : [];
}

function isListening(port: number): Promise<boolean> {
  const socket = connect({ host: '127.0.0.1', port, timeout: PROBE_MS });
  return new Promise<boolean>((resolve) => {
    for (const event of ['connect', 'error', 'timeout'])
      socket.on(event, () => resolve(event === 'connect'));
  }).finally(() => socket.destroy());
}
