/** Checks of RDB saves, the AOF and loading. */
import { humanBytes } from '../../text/memory-units.js';
import { COPY_KINDS, type OwnCopies, ownCopiesText } from '../../text/own-copies.js';
import { SIDE_COPIES, SIDE_COPY_KINDS } from '../../text/side-copies.js';
import { namesFullDisk } from '../../text/system-error.js';
import { type Check, DAY_SECONDS, durationText, found, KEEP_SETTING, warningIf } from '../check.js';
import type { Reading } from '../reading.js';

const REPAIR =
  'Check the free space and the permissions of the data directory. The server log has the cause.';

export const DISK: readonly Check[] = [
  {
    id: 'disk-refuses',
    on: 'server',
    *find(node) {
      // A server that refuses writes for its disk also refuses PING.
      const refusal = /MISCONF .*/.exec(String(node.replies.get('PING')))?.[0];
      if (refusal === undefined) {
        if (hasFailed(node, 'rdb_last_bgsave') || hasFailed(node, 'aof_last_write'))
          node.reply('PING');
        return;
      }
      const ofAof = /AOF file: (.*?)\.?$/.exec(refusal)?.[1];
      const why = ofAof ? `the AOF cannot be written: ${ofAof}` : 'the last save failed';
      const cure = ofAof ? aofCure(ofAof) : `${REPAIR} Then send \`BGSAVE\`.`;
      yield found('critical', [`Writes are refused with MISCONF, because ${why}.`, cure], {
        refusal,
      });
    },
  },
  {
    id: 'loading',
    on: 'server',
    *find(node) {
      if (node.text('loading') !== '1') return;
      const percent = node.number('loading_loaded_perc') || 0;
      const message = `Commands are refused with LOADING: ${percent}% of the data is loaded.`;
      yield found(node.role === 'master' ? 'critical' : 'notice', [message, 'Wait.'], { percent });
    },
  },
  {
    id: 'save-failed',
    on: 'server',
    *find(node) {
      if (!hasFailed(node, 'rdb_last_bgsave')) return;
      const figures = unsaved(node);
      yield found(
        'warning',
        [`The last save failed. ${unsavedText(figures)}`, `${REPAIR} Then send \`BGSAVE\`.`],
        figures,
      );
    },
  },
  {
    id: 'save-old',
    on: 'server',
    *find(node) {
      const figures = unsaved(node);
      const { ageSeconds, changes } = figures;
      if (node.text('aof_enabled') === '1' || !(ageSeconds > DAY_SECONDS && changes > 0)) return;
      const save = node.config('save') ?? '';
      const points = [...save.matchAll(/(\d+) (\d+)/g)];
      // The first write after a quiet day makes a save due at once.
      const shouldSave = points.some(
        ([, seconds, least]) => ageSeconds > Number(seconds) && changes >= Number(least),
      );
      const isStuck = node.number('rdb_current_bgsave_time_sec') > DAY_SECONDS;
      const isMeantToSave = points.length > 0 || node.number('rdb_saves') > 0;
      if (!isMeantToSave || (shouldSave && !isStuck)) return;
      const cure = isStuck
        ? 'A save has been running for more than a day. Check the disk.'
        : `Send \`BGSAVE\`. To save every change within an hour from now on, send \`CONFIG SET save "${`${save} 3600 1`.trim()}"\`. ${KEEP_SETTING}`;
      yield found(warningIf(points.length > 0), [unsavedText(figures), cure], figures);
    },
  },
  {
    id: 'aof-suspect',
    on: 'server',
    *find(node) {
      const files = node.number('aof_suspect_files');
      if (!(files > 0)) return;
      const message = 'The AOF differed from its checksums at startup: it is damaged or edited.';
      const cure =
        'The server log names the bytes that differ. If the data there is right, or you have corrected it, send `BGREWRITEAOF`. Otherwise restore a backup with `respd restore`.';
      yield found('warning', [message, cure], { files });
    },
  },
  {
    id: 'aof-unhealthy',
    on: 'server',
    *find(node) {
      const state =
        node.text('aof_health') ?? (hasFailed(node, 'aof_last_write') ? 'unwritable' : 'ok');
      if (state === 'replaced') {
        const message =
          "The AOF's files have been moved or replaced: a restart would not load the latest writes.";
        const cure =
          'To keep the data that is in memory, move the files back, or send `BGREWRITEAOF`, which overwrites any files that are there now. To load those files instead, and lose what is in memory, send `SHUTDOWN NOSAVE`, and start the server again. An ordinary shutdown would overwrite the RDB file.';
        yield found('warning', [message, cure], { state });
      } else if (state === 'missing') {
        const message =
          'No write is being logged, because the AOF could not be created, or its directory has been deleted. A restart would lose data.';
        const cure = `${REPAIR} If that directory is gone, create it again. The server then writes the AOF by itself. Until then, do not restart it.`;
        yield found('warning', [message, cure], { state });
      } else if (state === 'moved') {
        const message =
          'The data directory has been moved. The AOF has all writes, but a restart would look for it at the old path.';
        const cure =
          'Move the directory back, or send `CONFIG REWRITE` to store its new path. If `dir` is given on the command line, change it there.';
        yield found('warning', [message, cure], { state });
      } else if (state !== 'ok')
        yield found('warning', [`The AOF is ${state}.`, REPAIR], { state });
      else if (node.text('aof_enabled') === '1' && hasFailed(node, 'aof_last_bgrewrite')) {
        const failures = node.number('aof_rewrites_consecutive_failures') || 1;
        yield found(
          'warning',
          ['The last AOF rewrite failed.', `${REPAIR} Then send \`BGREWRITEAOF\`.`],
          { failures },
        );
      }
    },
  },
  {
    id: 'disk-copies',
    on: 'server',
    *find(node) {
      if (!cannotWrite(node) || node.limit('copies_kept_bytes') === undefined) return;
      const sizes = COPY_KINDS.map((kind) => [kind, Number(node.limit(`copies_${kind}_bytes`))]);
      const copies = Object.fromEntries(sizes) as OwnCopies;
      const text = ownCopiesText(copies, (directive) => placeOf(node, directive));
      if (text === undefined) return;
      const [size, ways] = text;
      yield found(
        'warning',
        [`A file could not be written. ${size}`, `If the disk is full, make room. ${ways}`],
        copies,
      );
    },
  },
  {
    id: 'side-copy',
    on: 'server',
    *find(node) {
      for (const kind of SIDE_COPY_KINDS) {
        const size = node.limit(`side_copy_${kind}_bytes`);
        if (size === undefined) continue;
        const { holds, of, suffix } = SIDE_COPIES[kind];
        const [name, bytes] = [placeOf(node, of) + suffix, Number(size)];
        const message = `${name} (${humanBytes(bytes)}) in ${placeOf(node, 'dir')} keeps ${holds}.`;
        const cure =
          'If data is missing, move the copy to another disk, and give it to `respd restore`. Otherwise delete it.';
        yield found('notice', [message, cure], { name, bytes });
      }
    },
  },
];

/** Only a member of a synchronous group refuses writes for the first two reasons. */
function aofCure(reason: string): string {
  if (reason.includes('fsync has not finished'))
    return "Check the disk, which hangs or is overloaded. The kernel's log may have the cause. The server continues when the fsync ends.";
  return reason.includes('deleted or replaced') ? 'Cure the finding aof-unhealthy.' : REPAIR;
}

/** The value of a directive that names a file or directory, or else a placeholder. */
function placeOf(node: Reading, directive: string): string {
  return (node.has('CONFIG GET') ? node.config(directive) : undefined) ?? `<${directive}>`;
}

/** Whether a save, the AOF or a full sync has failed in a way that a full disk can cause. */
function cannotWrite(node: Reading): boolean {
  const operations = ['rdb_last_bgsave', 'aof_last_write', 'aof_last_bgrewrite'];
  return (
    operations.some((operation) => hasFailed(node, operation)) ||
    node.text('aof_health') === 'missing' ||
    namesFullDisk(node.text('master_sync_error') ?? '')
  );
}

function hasFailed(node: Reading, operation: string): boolean {
  return node.text(`${operation}_status`) === 'err';
}

function unsaved(node: Reading): { ageSeconds: number; changes: number } {
  return {
    ageSeconds: Math.max(node.nowSeconds - node.number('rdb_last_save_time'), 0),
    changes: node.number('rdb_changes_since_last_save'),
  };
}

function unsavedText({ ageSeconds, changes }: ReturnType<typeof unsaved>): string {
  return `No RDB file has been saved for ${durationText(ageSeconds)}. Changes since then: ${changes}.`;
}
