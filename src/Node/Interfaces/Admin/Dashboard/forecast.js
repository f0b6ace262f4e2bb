// The forecast of one node or shard as a chart, after the measurements that lead up to it.
import { read } from './api.js';
import { showCharts } from './chart.js';
import { chance, count, percent, span } from './format.js';
import { pointsOf, readSeries } from './series.js';

/** @typedef {import('./chart.js').Line} Line */

const PAST_POINTS = 120;

/** @type {Record<string, string>} */
const CAVEATS = {
  notEnoughHistory: ' There is not enough history yet, so the forecast repeats the current level.',
  fallback: ' The preferred model failed, so a simpler one is used.',
};

/** @param {string} name */
export async function showNodeForecast(name) {
  /** @type {Api.NodeForecastView} */
  const forecast = await read(`forecasts/nodes/${name}?parts=0`);
  const { startUnixMs, stepSeconds, median, high, low = median, past, threshold, overloadProbability } = forecast;
  const reachMs = 1000 * stepSeconds * median.length;
  const period = { fromMs: startUnixMs - reachMs, toMs: startUnixMs + reachMs };
  const limit = { startUnixMs: period.fromMs, stepSeconds, values: Array(2 * median.length).fill(threshold) };
  showCharts('forecast', [{
    title: `CPU. The chance of exceeding the limit within ${span(reachMs)} is ${chance(overloadProbability)}.`,
    format: percent, topMin: 1, period, events: [], isFixed: true,
    lines: [...linesOf(forecast, past, [low, median, high]),
      { name: 'limit', color: 'ink', style: 'dashed', points: pointsOf(limit) }],
  }]);
}

/** @param {number} id
 * @param {number} nowMs */
export async function showShardForecast(id, nowMs) {
  /** @type {Api.ForecastView} */
  const forecast = await read(`forecasts/${id}`);
  const { startUnixMs, stepSeconds, levels, values, state } = forecast;
  const reachMs = 1000 * stepSeconds * values.length;
  const before = { fromMs: nowMs - reachMs, toMs: nowMs, isLive: true };
  const [past] = await readSeries(`id=${id}&metric=opsPerSecond`, before, { nowMs, points: PAST_POINTS });
  showCharts('forecast', [{
    title: `Requests/s in the next ${span(reachMs)}.${CAVEATS[state] ?? ''}`,
    format: count, topMin: 1, period: { ...before, toMs: startUnixMs + reachMs }, events: [], isFixed: true,
    lines: linesOf(forecast, past, [0.1, 0.5, 0.9].map(level => values.map(step => step[levels.indexOf(level)]))),
  }]);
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
