/** The Monitor tab: the commands that the server, or every node of its cluster, runs. */
import { el, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { INVISIBLE } from '../name-text.js';
import { type Kind, LiveView, withCutNote } from './live-view.js';

const ARGUMENT = /"((?:[^"\\]|\\.)*)"/g;
/** An escaped backslash, or the escapes of what may be one UTF-8 character. */
const ESCAPES = /\\\\|\\x[c-f][\da-f](?:\\x[89ab][\da-f])+/g;

export function showMonitor(main: HTMLElement, viewer: Viewer) {
  const isCluster = viewer.mode === 'cluster';
  const kind: Kind<'monitor'> = {
    name: 'monitor',
    noun: 'commands',
    hint: 'Press Start to see commands as they run.',
    columns: [...(isCluster ? ['Node'] : []), 'Client', 'DB', 'Command'],
    cells: ({ client, command, db, length, node = '' }) => [
      ...(isCluster ? [node] : []),
      client,
      `db${db}`,
      withCutNote(
        el('code', {}, readable(command)),
        length !== undefined && `${format.bytes(length)} when quoted`,
      ),
    ],
  };
  const scope = isCluster ? 'every node of the cluster' : 'the server';
  main.append(
    el(
      'p',
      { class: 'note scope' },
      `MONITOR slows ${scope} while it runs. Administrative commands and the web UI's own reads are not shown.`,
    ),
    new LiveView(viewer, kind, () => ({})).render(),
  );
}

/**
 * The command as it would be typed in redis-cli: with quotes only where they are needed, and with
 * printable UTF-8 characters decoded. Other bytes stay escaped.
 */
function readable(command: string) {
  return command
    .replace(ESCAPES, (escapes) => {
      try {
        const character = decodeURIComponent(escapes.replaceAll('\\x', '%'));
        return INVISIBLE.test(character) ? escapes : character;
      } catch {
        return escapes;
      }
    })
    .replace(ARGUMENT, (quoted, text) => (/^[^\s'\\]+$/.test(text) ? text : quoted));
}
