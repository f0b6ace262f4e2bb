// A line chart over time. Its legend shows the values at one moment.
import { drawing, element } from './elements.js';
import { isMeasured, timeLabel } from './range.js';

/** @typedef {import('./range.js').Point} Point */
/** @typedef {import('./range.js').Period} Period */
/** @typedef {{ name: string, points: Point[] }} Line */
/** @typedef {{ title: string, format: (value: number) => string, topMin: number, lines: Line[] }} Chart */

/** The drawing is stretched to the size that the style sheet gives it. */
const [WIDTH, HEIGHT] = [1000, 100];

/** The newest steps are not complete yet, so a value counts as current for this many steps. */
const CURRENT_STEPS = 3;

/** @param {Chart} chart
 * @param {Period} period
 * @param {number | null} pointedMs The time under the pointer, or null for the latest values.
 * @returns {HTMLElement} */
export function chartOf({ title, format, topMin, lines }, period, pointedMs) {
  const { fromMs, nowMs } = period;
  const shown = lines.map(({ name, points }) => ({ name, points: points.filter(point => point.endMs > fromMs) }));
  const measured = shown.flatMap(line => line.points).filter(isMeasured);
  const highest = measured.reduce((most, point) => Math.max(most, point.value ?? 0), 0);
  const top = roundUp(Math.max(topMin, highest));
  /** @param {number} unixMs */
  const x = unixMs => (WIDTH * Math.min(1, Math.max(0, (unixMs - fromMs) / (nowMs - fromMs)))).toFixed(1);
  /** @param {Point} point */
  const place = point =>
    `${x((point.unixMs + point.endMs) / 2)},${(HEIGHT * (1 - (point.value ?? 0) / top)).toFixed(1)}`;
  const label = `${title}: ${measured.length === 0 ? 'no data' : `at most ${format(highest)}`}`;
  const plot = drawing(
    'svg', { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label },
    ...[0, HEIGHT / 2, HEIGHT].map(y => drawing('line', { x1: 0, x2: WIDTH, y1: y, y2: y })),
    // The first point is repeated, so that a single measurement is visible as a dot.
    ...shown.flatMap((line, i) => piecesOf(line.points).map(piece =>
      drawing('polyline', { class: `series${i}`, points: [piece[0], ...piece].map(place).join(' ') }))),
    pointedMs === null
      ? null : drawing('line', { class: 'cursor', x1: x(pointedMs), x2: x(pointedMs), y1: 0, y2: HEIGHT }));
  const legend = shown.map(({ name, points }, i) => {
    const value = valueAt(points, pointedMs, nowMs);
    return element('span', { class: `series${i}` }, `${name} ${value === null ? '–' : format(value)}`);
  });
  return element('figure', { 'data-key': title },
    element('figcaption', {}, title),
    element('p', { class: 'axis' }, measured.length === 0 ? 'No data in this range' : format(top)),
    plot,
    element('p', { class: 'axis' }, element('span', {}, timeLabel(fromMs, nowMs - fromMs)),
      element('span', {}, pointedMs === null ? 'now' : `values at ${timeLabel(pointedMs, nowMs - fromMs)}`)),
    element('p', { class: 'legend' }, ...legend));
}

/** @param {Point[]} points
 * @param {number | null} pointedMs
 * @param {number} nowMs
 * @returns {number | null} */
function valueAt(points, pointedMs, nowMs) {
  if (pointedMs !== null)
    return points.find(point => pointedMs < point.endMs && pointedMs >= point.unixMs)?.value ?? null;
  const last = points.findLast(isMeasured);
  return last && nowMs - last.endMs <= CURRENT_STEPS * (last.endMs - last.unixMs) ? last.value : null;
}

/** A line is interrupted where nothing was measured, so that downtime is visible.
 * @param {Point[]} points
 * @returns {Point[][]} */
function piecesOf(points) {
  /** @type {Point[][]} */
  const pieces = [];
  for (const point of points.filter(isMeasured)) {
    const piece = pieces.at(-1);
    if (piece?.at(-1)?.endMs === point.unixMs) piece.push(point);
    else pieces.push([point]);
  }
  return pieces;
}

/** @param {number} value
 * @returns {number} */
function roundUp(value) {
  const unit = 10 ** Math.floor(Math.log10(value));
  return unit * ([1, 1.5, 2, 3, 4, 6, 8].find(factor => factor * unit >= value) ?? 10);
}
