/**
 * The accessors through which commands use lists. Commands run one at a time, so one set serves all
 * servers in the process. Their state does not carry over between commands.
 */
import { scratch } from '../../datastructs/memory/scratch.js';
import { ListCursor, Needle } from '../../keyspace/list/cursor.js';
import { List } from '../../keyspace/list/list.js';

/** The command's list, or the source of a move. */
export const list = scratch(new List());
/** The second list, of a command that moves elements. */
export const destination = scratch(new List());
export const cursor = scratch(new ListCursor());
export const needle = scratch(new Needle());
