/** Planted bugs that the simulation must detect. */
import { restartBugs } from '../../restarts.js';
import type { Bug } from '../../scenario.js';

export const deploymentBugs: Readonly<Record<string, Bug>> = {
  ...restartBugs,

  /** A coordinated failover announces any server that reports the master role. */
  roleProvesHandover({ server }) {
    const failovers = server.sentinel?.state['failovers'];
    if (failovers === undefined) return;
    const select = failovers['select'].bind(failovers);
    failovers['select'] = (group, failover) => {
      const master = group.replicas.find((each) => each.isWorking && each.report.role === 'master');
      if (failover.cause !== 'coordinated' || master === undefined) return select(group, failover);
      failover.promoted = master;
      failovers['publish'](group, failover);
    };
  },
};
