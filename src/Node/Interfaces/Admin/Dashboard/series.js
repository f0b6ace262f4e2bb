// Reads the load history.
import { readOr } from './api.js';

/** @typedef {{ stepSeconds: number, startUnixMs: number, values: (number | null)[] }} Series */
/** @typedef {{ unixMs: number, endMs: number, value: number | null }} Point */

const BAD_REQUEST = 400;

/** @param {string} query
 * @param {import('./range.js').Period} period
 * @param {{ nowMs: number, points: number, top?: number }} options
 * @returns {Promise<Api.SeriesView[]>} */
export async function readSeries(query, { fromMs, toMs }, { nowMs, points, top }) {
  const [last, ago] = [Math.ceil((toMs - fromMs) / 1000), Math.floor((nowMs - toMs) / 1000)];
  const path = `series?${query}&points=${points}&last=${last}${ago > 0 ? `&ago=${ago}` : ''}`;
  return await readOr(top ? `${path}&top=${top}` : path, BAD_REQUEST) ?? [];
}

/** @param {Point} point */
export const isMeasured = point => point.value !== null;

/** Samples are taken about once a second, so a single second without one is not a gap.
 * @param {Series} series
 * @returns {Point[]} */
export function pointsOf({ startUnixMs, stepSeconds, values }) {
  return values.map((value, i) => ({
    unixMs: startUnixMs + 1000 * stepSeconds * i,
    endMs: startUnixMs + 1000 * stepSeconds * (i + 1),
    value: value ?? (stepSeconds === 1 && values[i + 1] != null ? values[i - 1] ?? null : null),
  }));
}

/** Combines the series of one response, which all have the same steps.
 * @param {Series[]} series
 * @param {(values: number[]) => number} combine
 * @returns {Point[]} */
export function combined(series, combine) {
  const all = series.map(pointsOf);
  return (all[0] ?? []).map((point, i) => {
    const values = all.flatMap(points => points[i]?.value ?? []);
    return { ...point, value: values.length > 0 ? combine(values) : null };
  });
}

/** @param {number[]} values */
export const sum = values => values.reduce((total, value) => total + value, 0);
