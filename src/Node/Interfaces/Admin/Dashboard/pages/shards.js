import { demandPanel } from '../demand.js';
import { rangePanel } from '../range.js';
import { shardsPanel } from '../shards.js';

/** @returns {import('../panels.js').Page} */
export default () => ({ title: 'Shards', panels: [shardsPanel('State and placement'), rangePanel, demandPanel] });
