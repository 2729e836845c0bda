/** The views of the module types. Each shows a key's value below its heading and metadata. */

import { type Content, LIVE, region } from '../parts.js';
import type { Editing } from '../values/forms.js';
import { arrayView } from './array.js';
import { bloomView, countMinView, cuckooView, tDigestView, topKView } from './sketches.js';
import { timeSeriesView } from './time-series.js';
import { vectorSetView } from './vector-set.js';

/** By the reply of TYPE. A view shows its own errors, so it never rejects. */
export const MODULE_VIEWS: Record<string, (chosen: Editing) => Promise<Node[]>> = {
  array: guarded(arrayView),
  'TSDB-TYPE': guarded(timeSeriesView),
  vectorset: guarded(vectorSetView),
  'MBbloom--': guarded(bloomView, LIVE),
  MBbloomCF: guarded(cuckooView, LIVE),
  'CMSk-TYPE': guarded(countMinView, LIVE),
  'TopK-TYPE': guarded(topKView, LIVE),
  'TDIS-TYPE': guarded(tDigestView, LIVE),
};

/** @param props LIVE for a view that is refreshed as a whole */
function guarded(view: (chosen: Editing) => Promise<Content>, props: Partial<typeof LIVE> = {}) {
  return async (chosen: Editing) => {
    const { element, show } = region(chosen.failed, { ...props, class: 'module' });
    await show(() => view(chosen));
    return [element];
  };
}
