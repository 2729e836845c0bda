/**
 * Where respd differs on purpose from both Redis 8.8 and 0.6.0. A pattern matches the printed
 * history, whose last line is the step that differs.
 */
export const EXCEPTIONS: { reason: string; history: RegExp }[] = [
  {
    reason:
      'Writes are refused while a deleted file is rebuilt. Redis confirms them, although its AOF ' +
      'can no longer be loaded.',
    history: /\n(rm (base|incr)|clean by age)\n((?!start).*\n)*.* -> refused with -MISCONF$/,
  },
  {
    reason:
      'Without an AOF, dump.rdb is loaded. 0.6.0 does that too, but has emptied the file when it ' +
      'replayed FLUSHALL from the AOF, so it agrees with Redis by accident.',
    history:
      /\nFLUSHALL -> ok\n[\s\S]*\nstop with SIGKILL -> ok\n(configure .*\n)*configure appenddirname .*\n(configure .*\n)*start -> DBSIZE :[1-9].*$/,
  },
];
