import { read } from '../api.js';
import { showCharts } from '../chart.js';
import { show } from '../elements.js';
import { linesOf } from '../forecast.js';
import { bytes, count, milliseconds } from '../format.js';
import { pointsOf, readSeries } from '../series.js';
import { facts } from '../text.js';
import { tenantTable } from './tenants.js';

/** @typedef {import('../chart.js').Line} Line */

const PAST_POINTS = 120;
const REACH_MS_DEFAULT = 300_000;

/** @param {string} name
 * @returns {import('../panels.js').Page} */
export default name => ({
  title: `Tenant ${decodeURIComponent(name)}`,
  panels: [
    { id: 'tenant', refresh: () => showTenant(name) },
    { id: 'forecast', title: 'History and forecast', refresh: ({ cluster }) => showForecast(name, cluster.unixMs) },
  ],
});

/** @param {string} name */
async function showTenant(name) {
  /** @type {Api.TenantView} */
  const tenant = await read(`tenants/${name}`);
  show('tenant', tenantTable([tenant]), facts([
    ['Users', tenant.users.join(', ') || 'all others'], ['Databases', tenant.databases.join(', ') || '–'],
    ['Weight', count(tenant.weight)], ['Reserved units/s', count(tenant.reservedUnits)], ['Excess', tenant.excess],
    ['Rejected units/s', count(tenant.use?.refusedUnits)],
  ]));
}

/** @param {string} name
 * @param {number} nowMs */
async function showForecast(name, nowMs) {
  /** @type {Api.TenantView} */
  const { id, forecast, use, unitsMax, bytesMax, growthBytesPerSecond } = await read(`tenants/${name}`);
  const reachMs = forecast ? 1000 * forecast.stepSeconds * forecast.median.length : REACH_MS_DEFAULT;
  const before = { fromMs: nowMs - reachMs, toMs: nowMs, isLive: true };
  const [[demand], [served], [latency], [stored]] = await Promise.all(
    ['demandUnitsPerSecond', 'servedUnitsPerSecond', 'requestMicrosP99', 'storedBytes'].map(
      metric => readSeries(`kind=tenant&id=${id}&metric=${metric}`, before, { nowMs, points: PAST_POINTS })));
  const chart = { topMin: 1, period: { ...before, toMs: nowMs + reachMs }, events: [], isFixed: true };
  const steps = { startUnixMs: nowMs, stepSeconds: reachMs / 1000 / PAST_POINTS };
  /** @type {(limit: number | undefined) => Line[]} */
  const limitOf = limit => (!limit ? [] : [{
    name: 'limit', color: 'ink', style: 'dashed',
    points: pointsOf({ ...steps, startUnixMs: before.fromMs, values: Array(2 * PAST_POINTS).fill(limit) }),
  }]);
  const growth = growthBytesPerSecond === undefined ? [] : Array.from({ length: PAST_POINTS },
    (_, step) => Math.max(0, (use?.storedBytes ?? 0) + growthBytesPerSecond * step * steps.stepSeconds));
  showCharts('forecast', [{
    ...chart, title: 'Demand in units/s', format: count,
    lines: [
      ...linesOf(forecast ?? steps, demand, [forecast?.low ?? [], forecast?.median ?? [], forecast?.high ?? []]),
      { ...lineOf('served', served), style: 'dashed' }, ...limitOf(unitsMax)],
  }, {
    ...chart, title: 'Stored data', format: bytes,
    lines: [lineOf('measured', stored),
      { name: 'forecast', color: 'coming', points: pointsOf({ ...steps, values: growth }) }, ...limitOf(bytesMax)],
  }, {
    ...chart, title: 'p99 latency', format: micros => milliseconds(micros / 1000), topMin: 1000, period: before,
    lines: [lineOf('measured', latency)],
  }]);
}

/** @type {(name: string, series: Api.SeriesView | undefined) => Line} */
const lineOf = (name, series) => ({ name, color: 'past', points: series ? pointsOf(series) : [] });
