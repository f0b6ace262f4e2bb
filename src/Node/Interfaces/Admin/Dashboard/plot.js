// The scales, axes and line styles of a chart, as options of uPlot.
import { bytes, clock, day, percent } from './format.js';

const [MINUTE, DAY] = [60_000, 86_400_000];
const FONT = '12px system-ui, sans-serif';
const TIME_STEPS = [
  ...[1, 2, 5, 10, 15, 30].map(seconds => seconds * 1000),
  ...[1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map(minutes => minutes * MINUTE),
  ...[1, 2, 3, 5, 10].map(days => days * DAY),
];

/** Steps that are round in the unit of the labels.
 * @type {Map<unknown, number[]>} */
const VALUE_STEPS = new Map([
  [bytes, Array.from({ length: 50 }, (_, power) => 2 ** power)],
  [percent, [0.01, 0.02, 0.05, 0.1, 0.2, 0.25, 0.5, 1, 2, 5, 10, 100]],
]);

/** @param {string} name A color of the style sheet. */
export const colorOf = name => getComputedStyle(document.body).getPropertyValue(`--${name}`);

/** @param {() => import('./chart.js').ChartSpec} current
 * @returns {Omit<uPlot.Options, 'width' | 'height'>} */
export function plotOptions(current) {
  const { lines, format, topMin, isFixed } = current();
  const grid = { stroke: () => colorOf('line'), width: 1 };
  const axis = { font: FONT, stroke: () => colorOf('faint'), grid, ticks: { ...grid, size: 4 }, gap: 3 };
  const [upper, lower] = ['upper', 'lower'].map(style => 1 + lines.findIndex(line => line.style === style));
  return {
    padding: [10, 26, 0, 0],
    legend: { show: false },
    cursor: {
      y: false,
      points: { show: false },
      drag: { x: !isFixed, setScale: false, dist: 5 },
      sync: { key: isFixed ? 'forecast' : 'history', filters: { pub: type => !/down|up/.test(type) } },
    },
    scales: {
      // As plain numbers, the ticks fall on round times in UTC.
      x: { time: false, range: () => [current().period.fromMs, current().period.toMs] },
      y: { range: (_plot, _min, max) => [0, Math.max(topMin, 1.08 * max)] },
    },
    axes: [
      {
        ...axis, size: 22, space: 66, incrs: TIME_STEPS,
        values: (_plot, ticks, _axis, _space, stepMs) => ticks.map(unixMs => timeLabel(unixMs, stepMs)),
      },
      { ...axis, size: 66, space: 22, incrs: VALUE_STEPS.get(format), values: (_plot, ticks) => ticks.map(format) },
    ],
    series: [{}, ...lines.map(({ color, style }) => ({
      stroke: () => colorOf(color),
      width: style === 'upper' || style === 'lower' ? 0.1 : 1.5,
      dash: style === 'dashed' ? [4, 4] : [],
      points: { show: false, filter: isolatedPoints, size: 4, fill: () => colorOf(color) },
    }))],
    bands: upper && lower ? [{ series: [upper, lower], fill: () => `${colorOf('coming')}40` }] : [],
  };
}

/** @param {number} unixMs
 * @param {number} stepMs */
function timeLabel(unixMs, stepMs) {
  return unixMs % DAY === 0 ? day(unixMs) : clock(unixMs).slice(0, stepMs < MINUTE ? 8 : 5);
}

/** A measurement between two gaps is drawn as a dot, because it is part of no line.
 * @param {uPlot} plot
 * @param {number} series */
function isolatedPoints(plot, series) {
  const own = [...plot.data[series].entries()].filter(([, value]) => value !== undefined);
  return own.filter(([, value], i) => value !== null && own[i - 1]?.[1] == null && own[i + 1]?.[1] == null)
    .map(([index]) => index);
}
