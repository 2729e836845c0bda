/**
 * Hides the passwords in a command line or a line of configuration that is to be shown. The line
 * may be malformed, so the end of a password is unknown, and all that follows its start is left out.
 */

export const REDACTED = '(redacted)';

const BEFORE_SECRET = new RegExp(
  [
    // A name such as requirepass, --http-token, AUTH or DB_PASSWORD, and the separator after it.
    String.raw`(?<![^\s"'=?&])[\w.-]*(?:(?<!no)pass|password|passwd|auth2?|token)["']?[\s=:]`,
    String.raw`(?<![^\s"'])-a["']?\s`,
    // An ACL rule with a password or its hash.
    String.raw`user\b.*?\s(?=["']?[<>#!])`,
    String.raw`rename-command\s+\S+\s`,
    // The login in a URL.
    String.raw`:\/\/(?=\S*@)`,
  ].join('|'),
  'is',
);

export function withoutSecrets(line: string): string {
  const found = BEFORE_SECRET.exec(line);
  if (found === null) return line;
  const end = found.index + found[0].length;
  return line.slice(end).trim() === '' ? line : line.slice(0, end) + REDACTED;
}
