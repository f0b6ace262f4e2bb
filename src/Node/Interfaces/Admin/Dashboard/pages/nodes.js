import { readIfKnown } from '../api.js';
import { show } from '../elements.js';
import { span } from '../format.js';
import { historyPanel, MEASURES } from '../history.js';
import { nodeTable } from '../nodes.js';
import { byClusterSize } from '../panels.js';
import { rangePanel } from '../range.js';
import { note } from '../text.js';
import { showTopology } from '../topology.js';
import { showZones } from '../zones.js';

/** @returns {import('../panels.js').Page} */
export default () => ({
  title: 'Nodes',
  panels: [
    { id: 'nodes', everyMs: ({ nodes }) => Math.min(5000, 100 * nodes.length), refresh: showNodes },
    { id: 'zones', title: 'Replication by zone', everyMs: state => 2.5 * byClusterSize(state), refresh: showZones },
    { id: 'topology', title: 'Links between zones', everyMs: () => 5000, refresh: showTopology },
    rangePanel,
    historyPanel(Object.values(MEASURES)),
  ],
});

/** @param {import('../panels.js').State} state */
async function showNodes({ nodes }) {
  /** @type {Api.NodeForecastView[]} */
  const forecasts = await readIfKnown('forecasts/nodes?parts=0') ?? [];
  const [first] = forecasts;
  const downFirst = nodes.toSorted((a, b) => Number(b.state === 'down') - Number(a.state === 'down'));
  show('nodes', nodeTable(downFirst, forecasts), note('CPU is a share of each node\'s capacity. ', first
    ? `History is blue, the forecast for the next ${span(1000 * first.stepSeconds * first.median.length)} and its `
      + 'range are orange, and the limit is dashed. Red marks are moves: ▼ outgoing, ▲ incoming.'
    : 'No forecast is available from a controller.'));
}
