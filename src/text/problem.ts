/** A problem and what to do about it, as the server log, the doctor and other reports give them. */
export type Problem = readonly [description: string, cure: string];
