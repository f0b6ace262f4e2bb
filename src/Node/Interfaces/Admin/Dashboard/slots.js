// The panel with the heat map of the slots' load.
import { read } from './api.js';
import { element } from './elements.js';
import { count } from './format.js';
import { drawMap, mapOf, pointedAt } from './heatmap.js';
import { byClusterSize } from './panels.js';
import { byRangeLength, selectedPeriod } from './range.js';
import { isMeasured, pointsOf } from './series.js';
import { note } from './text.js';

const legend = element('p', { id: 'slots-note', class: 'note' });
const pointed = note('Point at a range of slots for its load.');
/** @type {HTMLCanvasElement} */
const canvas = element('canvas', { role: 'img', 'aria-labelledby': legend.id });

/** @type {import('./heatmap.js').DemandMap | undefined} */
let map;

/** @type {import('./panels.js').PanelSpec} */
export const slotsPanel = {
  id: 'slots',
  title: 'Load of the slots',
  everyMs: state => Math.max(byRangeLength(), byClusterSize(state)),
  async refresh({ cluster }) {
    const period = await selectedPeriod(cluster);
    const last = Math.ceil((period.toMs - period.fromMs) / 1000);
    /** @type {Api.SlotLoadView} */
    const load = await read(`slots?last=${last}&ago=${Math.floor((cluster.unixMs - period.toMs) / 1000)}`);
    map = mapOf(load.ranges.map(range => rowOf(load, range)), period);
    legend.textContent = 'Requests/s by range of slots: actual in blue, and the forecast in orange on its own time '
      + `scale. The strongest color is ${count(map.highest)}, and a blank means no data.`;
    if (!canvas.isConnected) document.getElementById('slots')?.append(legend, canvas, pointed);
    drawMap(canvas, map);
  },
};

/** @param {Api.SlotLoadView} load
 * @param {Api.SlotRangeView} range
 * @returns {import('./heatmap.js').Row} */
function rowOf({ startUnixMs, stepSeconds, forecastStartUnixMs, forecastStepSeconds }, range) {
  const past = pointsOf({ startUnixMs, stepSeconds, values: range.values }).filter(isMeasured);
  const coming = pointsOf(
    { startUnixMs: forecastStartUnixMs, stepSeconds: forecastStepSeconds, values: range.forecast });
  const label = `${range.firstSlot}–${range.lastSlot}`;
  return {
    firstSlot: range.firstSlot, label, title: `Slots ${label}`, past, coming, moves: [], marks: [],
    peak: Math.max(0, ...[...past, ...coming].map(point => point.value ?? 0)),
  };
}

canvas.addEventListener('pointermove', event => {
  pointed.textContent = (map && pointedAt(canvas, map, event))?.text ?? pointed.textContent;
});
new ResizeObserver(() => map && drawMap(canvas, map)).observe(legend);
