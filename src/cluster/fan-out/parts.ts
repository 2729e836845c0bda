/** The components that the two ends of a cluster-wide query share. */
import type { ClusterParts } from '../parts.js';
import type { ClusterView } from '../state/view.js';
import type { Freezes } from './freezes.js';
import type { Layout } from './layout.js';
import type { PeerLinks } from './peer-links.js';

export interface FanOutParts extends ClusterParts {
  readonly freezes: Freezes;
  readonly layout: Layout;
  readonly links: PeerLinks;
  readonly view: ClusterView;
}
