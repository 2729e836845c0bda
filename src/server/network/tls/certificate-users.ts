/** Reads the ACL user names in a client certificate, for `tls-auth-clients-user`. */
import type { TLSSocket } from 'node:tls';

export type UserField = 'cn' | 'uri' | 'off';

/** @returns the names in the certificate's order, with one character per byte */
export function certificateUsers(socket: TLSSocket, field: UserField): string[] {
  if (field === 'off' || !socket.authorized) return [];
  // Empty for a resumed session that had no certificate, and null once the socket is closed.
  const { subject, subjectaltname = '' } = socket.getPeerCertificate() ?? {};
  if (field === 'cn') {
    const [name] = [subject?.CN].flat();
    return name === undefined ? [] : [Buffer.from(name).toString('latin1')];
  }
  // Node.js quotes a name with special characters as JSON, and escapes its commas.
  return subjectaltname
    .split(', ')
    .filter((entry) => entry.startsWith('URI:'))
    .map((entry) => entry.slice('URI:'.length))
    .map((uri) => (uri.startsWith('"') ? JSON.parse(uri) : uri));
}
