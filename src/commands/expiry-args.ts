/** The ways to give an expiry time, for the declarations of GETEX, HSETEX and others. */
export const TIME_ARGS =
  'EX seconds:int|PX milliseconds:int|EXAT unix-time-seconds:time|PXAT unix-time-milliseconds:time';
