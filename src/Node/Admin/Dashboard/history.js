// The charts of throughput, latency, errors and resources in the selected time range.
import { chartOf } from './chart.js';
import { show } from './elements.js';
import { bytes, count, percent, span } from './format.js';
import { pointsOf, readSeries } from './range.js';

/** @typedef {import('./range.js').Series} Series */
/** @typedef {import('./range.js').Period} Period */
/** @typedef {import('./chart.js').Line} Line */
/** @typedef {{ number: number, name: string }} Member */

/** The style sheet has this many line colors. A larger cluster is shown as its highest and its average node. */
const LINES_MAX = 6;

/** @param {number} micros */
const milliseconds = micros => `${(micros / 1000).toFixed(micros < 9950 ? 1 : 0)} ms`;

/** @param {number} rate */
const perSecond = rate => (rate > 0 && rate < 0.05 ? 'under 0.1' : count(rate));

/** The charts that have a line for each node. The scale reaches at least `topMin`, so that noise stays flat. */
const NODE_CHARTS = [
  { metric: 'requestMicrosP99', title: 'Latency, p99', format: milliseconds, topMin: 1000 },
  { metric: 'errorsPerSecond', title: 'Errors/s', format: perSecond, topMin: 1 },
  { metric: 'cpuShare', title: 'CPU', format: percent, topMin: 0.1 },
  { metric: 'memoryBytes', title: 'Memory', format: bytes, topMin: 1e6 },
  { metric: 'storedBytes', title: 'Stored data', format: bytes, topMin: 1e3 },
  { metric: 'diskShare', title: 'Disk space used', format: percent, topMin: 1 },
  { metric: 'diskBytesPerSecond', title: 'Disk I/O per second', format: bytes, topMin: 1e5 },
];
const METRICS = ['readsPerSecond', 'writesPerSecond', ...NODE_CHARTS.map(chart => chart.metric)];

/** @type {{ charts: import('./chart.js').Chart[], period: Period } | null} */
let shown = null;

/** The position of the pointer, from 0 at the left edge of a chart to 1 at its right edge.
 * @type {number | null} */
let pointed = null;

/** @param {number} seconds
 * @param {number} forecastStepSeconds
 * @returns {Promise<Series[][]>} */
export function readHistory(seconds, forecastStepSeconds) {
  return Promise.all(METRICS.map(metric => readSeries(`kind=node&metric=${metric}`, seconds, forecastStepSeconds)));
}

/** @param {Series[][]} history The result of `readHistory`.
 * @param {Member[]} nodes
 * @param {Period} period */
export function showHistory(history, nodes, period) {
  const [reads, writes, ...others] = history;
  const lines = [combined('reads', reads, sum), combined('writes', writes, sum)];
  const charts = [
    { title: 'Requests/s', format: perSecond, topMin: 1, lines },
    ...NODE_CHARTS.map((chart, i) => ({ ...chart, lines: linesOf(others[i], nodes) })),
  ];
  const stepSeconds = history.flat()[0]?.stepSeconds;
  show('history-note',
    stepSeconds ? `Each point is an average over ${span(1000 * stepSeconds)}. ` : '',
    'Latency is the average of the 99th percentile of each second. Errors are error replies other than redirects.',
    reads.length === 0 ? ' Only CPU and disk I/O are recorded until all nodes run release 1.2.0 or later.' : '');
  shown = { charts, period };
  draw();
}

function draw() {
  if (!shown) return;
  const { charts, period } = shown;
  const pointedMs = pointed === null ? null : period.fromMs + pointed * (period.nowMs - period.fromMs);
  show('history', ...charts.map(chart => chartOf(chart, period, pointedMs)));
}

/** A node has the same position, and therefore the same color, in every chart.
 * @param {Series[]} series
 * @param {Member[]} nodes
 * @returns {Line[]} */
function linesOf(series, nodes) {
  const removed = series.filter(one =>
    !nodes.some(node => node.number === one.id) && one.values.some(value => value !== null));
  const members = [...nodes, ...removed.map(one => ({ number: one.id, name: `removed node ${one.id}` }))];
  if (members.length > LINES_MAX) {
    return [combined('highest node', series, values => Math.max(...values)),
      combined('average', series, values => sum(values) / values.length)];
  }
  return members.map(({ number, name }) =>
    ({ name, points: series.filter(one => one.id === number).flatMap(pointsOf) }));
}

/** @param {string} name
 * @param {Series[]} series
 * @param {(values: number[]) => number} combine
 * @returns {Line} */
function combined(name, series, combine) {
  /** @type {Map<number, { endMs: number, values: number[] }>} */
  const steps = new Map();
  for (const { unixMs, endMs, value } of series.flatMap(pointsOf)) {
    if (value === null) continue;
    const step = steps.get(unixMs) ?? { endMs, values: [] };
    step.values.push(value);
    steps.set(unixMs, step);
  }
  const points = [...steps].map(([unixMs, { endMs, values }]) => ({ unixMs, endMs, value: combine(values) }));
  return { name, points: points.sort((a, b) => a.unixMs - b.unixMs) };
}

/** @param {number[]} values */
function sum(values) {
  return values.reduce((total, value) => total + value, 0);
}

/** @param {PointerEvent} event */
function point({ type, target, clientX }) {
  const plot = type !== 'pointerleave' && target instanceof Element ? target.closest('svg') : null;
  const box = plot?.getBoundingClientRect();
  pointed = box ? (clientX - box.left) / box.width : null;
  draw();
}

for (const type of /** @type {const} */ (['pointermove', 'pointerdown', 'pointerleave']))
  document.getElementById('history')?.addEventListener(type, point);
