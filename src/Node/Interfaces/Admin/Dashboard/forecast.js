// The forecast of one node or shard as a chart, after the measurements that lead up to it.
import { read } from './api.js';
import { showCharts } from './chart.js';
import { bytes, chance, count, moment, percent, span, words } from './format.js';
import { pointsOf, readSeries } from './series.js';

/** @typedef {import('./chart.js').Line} Line */
/** @typedef {import('./chart.js').ChartSpec} ChartSpec */

const PAST_POINTS = 120;

/** @type {Record<string, string>} */
const CAVEATS = {
  notEnoughHistory: ' There is not enough history yet, so the forecast repeats the current level.',
  fallback: ' The preferred model failed, so a simpler one is used.',
};

/** @type {Record<string, string>} */
const NAMES = {
  memory: 'Memory', disk: 'Stored data, as a share of what fits on the disk',
  diskWrites: 'Disk writes', diskReads: 'Disk reads', network: 'Network',
  maxMemory: 'Maxmemory', writeShare: 'Share of writes', bytesPerRequest: 'Bytes per request',
  writtenBytesPerRequest: 'Written bytes per request', sizeBytes: 'Size',
};

/** @param {string} name */
export async function showNodeForecast(name) {
  /** @type {Api.NodeForecastView} */
  const forecast = await read(`forecasts/nodes/${name}?parts=0`);
  const { startUnixMs, stepSeconds, median, overloadProbability, resources = [] } = forecast;
  const reachMs = 1000 * stepSeconds * median.length;
  const period = { fromMs: startUnixMs - reachMs, toMs: startUnixMs + reachMs };
  /** @param {string} title
   * @param {Api.NodeForecastView | Api.ResourceForecastView} use
   * @returns {ChartSpec} */
  const chartOf = (title, { median: middle = [], high = [], low = middle, past, threshold, accuracy }) => {
    const limit = { startUnixMs: period.fromMs, stepSeconds, values: Array(2 * median.length).fill(threshold) };
    return {
      title: `${title}${accuracyOf(accuracy)}`, format: percent, topMin: 1, period, events: [], isFixed: true,
      lines: [...linesOf(forecast, past, [low, middle, high]),
        { name: 'limit', color: 'ink', style: 'dashed', points: pointsOf(limit) }],
    };
  };
  showCharts('forecast', [
    chartOf(`CPU. The chance of exceeding the limit within ${span(reachMs)} is ${chance(overloadProbability)}.`,
      forecast),
    ...resources.filter(use => use.median?.length).map(use => chartOf(
      `${NAMES[use.resource] ?? words(use.resource)}.`
        + (use.breachUnixMsP50 ? ` It is expected to exceed the limit by ${moment(use.breachUnixMsP50)}.` : ''), use)),
  ]);
}

/** @param {Api.ForecastAccuracyView | undefined} accuracy */
function accuracyOf(accuracy) {
  return !accuracy ? '' : ` Forecasts ${span(1000 * accuracy.leadSeconds)} ahead were off by `
    + `${(100 * accuracy.error).toFixed(1)} points, and the range held ${percent(accuracy.coverage)} of the time.`;
}

/** @param {number} id
 * @param {number} nowMs */
export async function showShardForecast(id, nowMs) {
  /** @type {Api.ForecastView} */
  const forecast = await read(`forecasts/${id}`);
  const { startUnixMs, stepSeconds, levels, values, state, mixAndSize = [] } = forecast;
  const reachMs = 1000 * stepSeconds * values.length;
  const before = { fromMs: nowMs - reachMs, toMs: nowMs, isLive: true };
  const [past] = await readSeries(`id=${id}&metric=opsPerSecond`, before, { nowMs, points: PAST_POINTS });
  const period = { ...before, toMs: startUnixMs + reachMs };
  showCharts('forecast', [{
    title: `Requests/s in the next ${span(reachMs)}.${CAVEATS[state] ?? ''}`,
    format: count, topMin: 1, period, events: [], isFixed: true,
    lines: linesOf(forecast, past, [0.1, 0.5, 0.9].map(level => values.map(step => step[levels.indexOf(level)]))),
  }, ...mixAndSize.map(({ metric, method, relativeError, low, median, high }) => ({
    title: `${NAMES[metric] ?? words(metric)}. ${method === 'present' ? 'No method beats the present value.'
      : `The ${words(method)} forecast has had ${percent(relativeError)} of the present value's error.`}`,
    format: metric === 'writeShare' ? percent : bytes, topMin: 1, events: [], isFixed: true,
    period: { ...period, fromMs: startUnixMs }, lines: linesOf(forecast, undefined, [low, median, high]).slice(1),
  }))]);
}

/** @param {{ startUnixMs: number, stepSeconds: number }} steps
 * @param {import('./series.js').Series | undefined} past
 * @param {number[][]} quantiles
 * @returns {Line[]} */
export function linesOf({ startUnixMs, stepSeconds }, past, quantiles) {
  const [low, median, high] = quantiles.map(values => pointsOf({ startUnixMs, stepSeconds, values }));
  return [
    { name: 'measured', color: 'past', points: past ? pointsOf(past) : [] },
    { name: 'upper estimate', color: 'coming', style: 'upper', points: high },
    { name: 'forecast', color: 'coming', points: median },
    { name: 'lower estimate', color: 'coming', style: 'lower', points: low },
  ];
}
