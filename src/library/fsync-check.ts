/**
 * Refuses a configuration that promises files which the server could never write, because Node's
 * permission model forbids fsync. Such a server would take writes, and could neither save them nor
 * obey SIGTERM.
 */

import { forbidsFsync } from '../platform/permissions.js';
import type { Config } from '../server/config/config.js';
import { ConfigError } from '../server/config/config-error.js';
import { isMember } from '../server/config/types/group.js';

/** Also guards later changes by CONFIG SET. @throws ConfigError */
export function checkFsync(config: Config, isSentinel = false): void {
  if (!forbidsFsync()) return;
  const reason = isSentinel ? refusalOf('A Sentinel') : refusal(config.values);
  if (reason !== undefined) throw new ConfigError('CONFLICT', reason);
  config.onChange(['save', 'appendonly'], refusal);
}

function refusal(values: Config['values']): string | undefined {
  if (values['cluster-enabled']) return refusalOf('A cluster node');
  if (isMember(values)) return refusalOf('A member of a synchronous group');
  if (values.appendonly) return refusalOf('The AOF', ", or set 'appendonly no'");
  return values.save.length > 0 ? refusalOf('A save point', `, or set 'save ""'`) : undefined;
}

function refusalOf(subject: string, alternative = ''): string {
  return (
    `${subject} needs fsync, which Node's permission model forbids. ` +
    `Start Node.js without --permission${alternative}.`
  );
}
