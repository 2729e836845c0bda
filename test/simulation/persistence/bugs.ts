/** Planted bugs that the simulation must detect. */
import type { Bug } from '../scenario.js';

/** How long after the replies the AOF is written, in ms. */
const LATE_MS = 1;

export const persistenceBugs: Readonly<Record<string, Bug>> = {
  /** Replies are sent before the AOF is written. */
  replyBeforeFile({ server: { clock, turn } }) {
    const { beforeSleep } = turn;
    turn.beforeSleep = () => {
      turn.send(Number.POSITIVE_INFINITY);
      clock.setTimer(beforeSleep, LATE_MS);
    };
  },

  /** The directory is not fsynced after a file is created or renamed. */
  noFolderSync({ disk }) {
    disk.syncFolder = () => {};
    disk.syncFolderLater = (_path, done) => done(null);
  },

  /** fsync reports success but does nothing. */
  noSync({ disk }) {
    disk.sync = () => {};
    disk.syncLater = (_fd, done) => done(null);
  },
};
