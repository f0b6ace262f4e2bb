import { commandsPanel } from '../commands.js';
import { element } from '../elements.js';
import { historyPanel, MEASURES } from '../history.js';
import { showBigKeys, showHotKeys } from '../keys.js';
import { rangePanel } from '../range.js';
import { showSlowLog } from '../slowlog.js';

/** @returns {import('../panels.js').Page} */
export default function workload() {
  const scan = element('button', { type: 'button' }, 'Find the biggest keys');
  scan.addEventListener('click', showBigKeys);
  return {
    title: 'Workload',
    panels: [
      rangePanel,
      historyPanel([MEASURES.requests, MEASURES.latency, MEASURES.errors]),
      commandsPanel,
      { id: 'hot-keys', title: 'Hot keys', refresh: showHotKeys },
      { id: 'big-keys', title: 'Big keys', controls: [scan] },
      { id: 'slow-log', title: 'Slow log', refresh: showSlowLog },
    ],
  };
}
