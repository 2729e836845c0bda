/** The Monitor tab: the commands that the server, or every node of its cluster, runs. */
import { el } from '../dom.js';
import * as format from '../format.js';
import { LiveView, withCutNote } from './live-view.js';

/**
 * @typedef {object} Command
 * @property {number} time in Unix ms
 * @property {string} db
 * @property {string} client
 * @property {string} [node]
 * @property {string} command in MONITOR's quoting
 * @property {number} [length] of the whole command, if it is truncated
 */

const ARGUMENT = /"((?:[^"\\]|\\.)*)"/g;
/** An escaped backslash, or the escapes of what may be one UTF-8 character. */
const ESCAPES = /\\\\|\\x[c-f][\da-f](?:\\x[89ab][\da-f])+/g;

/**
 * @param {HTMLElement} main
 * @param {import('../dom.js').Viewer} viewer
 */
export function showMonitor(main, viewer) {
  const isCluster = viewer.mode === 'cluster';
  /** @type {import('./live-view.js').Kind<Command>} */
  const kind = {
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
 * @param {string} command
 */
function readable(command) {
  return command
    .replace(ESCAPES, (escapes) => {
      try {
        const character = decodeURIComponent(escapes.replaceAll('\\x', '%'));
        return /[\p{C}\p{Z}]/u.test(character) ? escapes : character;
      } catch {
        return escapes;
      }
    })
    .replace(ARGUMENT, (quoted, text) => (/^[^\s'\\]+$/.test(text) ? text : quoted));
}
