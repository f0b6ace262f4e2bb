// The panel with the heat map of the shards' demand.
import { read, readIfKnown } from './api.js';
import { element } from './elements.js';
import { count } from './format.js';
import { demandMap, drawMap, pointedAt, ROWS_MAX } from './heatmap.js';
import { byClusterSize } from './panels.js';
import { byRangeLength, selectedPeriod } from './range.js';
import { readReshards } from './reshards.js';
import { readSeries } from './series.js';
import { readShards } from './shards.js';
import { note } from './text.js';

const POINTS = 180;

const legend = element('p', { id: 'demand-note', class: 'note' });
const pointed = note('Point at a shard for its demand, or click it to open its page.');
/** @type {HTMLCanvasElement} */
const canvas = element('canvas', { role: 'img', 'aria-labelledby': legend.id });

/** @type {import('./heatmap.js').DemandMap | undefined} */
let map;

/** @type {import('./panels.js').PanelSpec} */
export const demandPanel = {
  id: 'demand',
  title: 'Demand',
  everyMs: state => Math.max(byRangeLength(), byClusterSize(state)),
  async refresh({ cluster }) {
    const period = await selectedPeriod(cluster);
    const top = cluster.shardCount > ROWS_MAX ? ROWS_MAX : undefined;
    const series = await readSeries('metric=opsPerSecond', period, { nowMs: cluster.unixMs, points: POINTS, top });
    const ids = series.length === top ? series.map(one => one.id) : undefined;
    const [shards, forecasts, migrations, reshards] = await Promise.all([
      readShards(ids), period.isLive ? readIfKnown(ids ? `forecasts?shards=${ids}` : 'forecasts') : null,
      read('migrations'), readReshards(),
    ]);
    const moves = migrations.filter((/** @type {Api.MigrationView} */ move) => move.stage === 'Done');
    map = demandMap({ shards, series, forecasts, moves, reshards }, period);
    legend.textContent = `${top ? `The ${map.rows.length} busiest of ${cluster.shardCount} shards` : 'Every shard'}, `
      + 'requests/s: actual in blue, and the forecast in orange on its own time scale. The strongest color is '
      + `${count(map.highest)}, and a blank means no data. Moves are red. Splits ◀ and merges ▶ are purple, and hollow `
      + 'until they are done.';
    if (!canvas.isConnected) document.getElementById('demand')?.append(legend, canvas, pointed);
    drawMap(canvas, map);
  },
};

canvas.addEventListener('pointermove', event => {
  pointed.textContent = (map && pointedAt(canvas, map, event))?.text ?? pointed.textContent;
});
canvas.addEventListener('click', event => {
  const row = map && pointedAt(canvas, map, event)?.row;
  if (row) location.assign(`/shards/${row.shard}${location.hash}`);
});
new ResizeObserver(() => map && drawMap(canvas, map)).observe(legend);
