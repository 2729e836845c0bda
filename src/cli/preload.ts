/** What must happen before the server is imported. */
import { setFlagsFromString } from 'node:v8';
import { IS_NODE } from '../platform/runtime.js';
import { enlargeHeap } from './heap-size.js';

enlargeHeap();

// V8 accepts cached code only under the flags that it was made with. This flag has already taken
// effect, so it can be reset.
if (IS_NODE) setFlagsFromString('--max-old-space-size=0');
