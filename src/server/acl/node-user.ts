/** The ACL user with which nodes that respd starts together connect to each other, if the default user cannot. */
import { randomBytes } from 'node:crypto';

export interface NodeUser {
  readonly name: string;
  readonly password: string;
  readonly rules: readonly string[];
}

export function newNodeUser(): NodeUser {
  const password = randomBytes(24).toString('hex');
  return { name: 'respd-nodes', password, rules: ['on', `>${password}`, '~*', '&*', '+@all'] };
}
