// Demand as a heat map, with a row for each shard or range of slots. The selected time range is on the left, and the
// forecast is on the right, on a time scale of its own. Everything is placed by its time on the cluster's clock.

import { count, moment, span } from './format.js';
import { isMeasured, pointsOf } from './series.js';
import { marksOf } from './reshards.js';

/** @typedef {import('./series.js').Point} Point */
/** @typedef {import('./reshards.js').Mark} Mark */
/** @typedef {import('./reshards.js').Slots & { leader?: string }} Shard */
/** @typedef {{ shard: number, startUnixMs: number, stepSeconds: number, levels: number[],
 *   values: number[][] }} Forecast */
/** @typedef {{ shard: number, from: string, to: string, endedUnixMs: number }} Move */
/** @typedef {{ shard?: number, firstSlot: number, label: string, title: string, past: Point[], coming: Point[],
 *   moves: Move[], marks: Mark[], peak: number }} Row */
/** @typedef {{ rows: Row[], isLive: boolean, highest: number, fromMs: number, nowMs: number,
 *   toMs: number }} DemandMap */
/** @typedef {{ width: number, height: number, row: number, now: number, x: (unixMs: number) => number }} Place */

/** More rows cannot be told apart: then the busiest are shown. */
export const ROWS_MAX = 64;
const [LABEL, LABEL_NARROW, NARROW] = [92, 70, 600];
const AXIS = 18;
const [ROW_MIN, ROW_MAX] = [13, 20];
const FORECAST_SHARE = 0.2;
const MARK = 9;

/** What there is to draw, from the API's resources.
 * @param {{ shards: Shard[], series: Api.SeriesView[], forecasts: Forecast[] | null, moves: Move[],
 *   reshards: import('./reshards.js').Reshards }} resources
 * @param {import('./range.js').Period} period
 * @returns {DemandMap} */
export function demandMap({ shards, series, forecasts, moves, reshards }, { fromMs, toMs: nowMs, isLive }) {
  const history = new Map(series.map(one => [one.id, pointsOf(one)]));
  const medians = new Map((forecasts ?? []).map(one => [one.shard, medianOf(one)]));
  /** @param {number} unixMs */
  const isShown = unixMs => unixMs >= fromMs && (isLive || unixMs <= nowMs);
  const marks = marksOf(reshards, shards, isLive ? nowMs : Date.now())
    .filter(mark => isShown(mark.unixMs));
  let rows = shards.map(shard => {
    const past = (history.get(shard.id) ?? []).filter(point => isMeasured(point) && point.endMs > fromMs);
    const coming = (medians.get(shard.id) ?? []).filter(point => shard.leader && point.endMs > nowMs);
    return {
      shard: shard.id, firstSlot: shard.firstSlot, past, coming,
      label: `${shard.id}  ${shard.leader ?? 'no leader'}`,
      title: `Shard ${shard.id} on ${shard.leader ?? 'no leader'}`,
      moves: moves.filter(move => move.shard === shard.id && isShown(move.endedUnixMs)),
      marks: marks.filter(({ slots }) =>
        slots.some(one => one.firstSlot <= shard.lastSlot && one.lastSlot >= shard.firstSlot)),
      peak: Math.max(0, ...[...past, ...coming].map(point => point.value ?? 0)),
    };
  });
  rows = rows.sort((a, b) => b.peak - a.peak).slice(0, ROWS_MAX);
  rows.sort((a, b) => a.firstSlot - b.firstSlot);
  return mapOf(rows, { fromMs, toMs: nowMs, isLive });
}

/** @param {Row[]} rows
 * @param {import('./range.js').Period} period
 * @returns {DemandMap} */
export function mapOf(rows, { fromMs, toMs: nowMs, isLive }) {
  const toMs = Math.max(nowMs, ...rows.map(row => row.coming.at(-1)?.endMs ?? nowMs));
  return { rows, isLive, highest: Math.max(0, ...rows.map(row => row.peak)), fromMs, nowMs, toMs };
}

/** @param {HTMLCanvasElement} canvas
 * @param {DemandMap} map */
export function drawMap(canvas, map) {
  const place = placeOf(canvas, map);
  const scale = window.devicePixelRatio || 1;
  canvas.style.height = `${place.height}px`;
  [canvas.width, canvas.height] = [place.width * scale, place.height * scale];
  const pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  pen.scale(scale, scale);
  pen.font = '11px system-ui, sans-serif';
  pen.textBaseline = 'middle';
  /** @param {string} name */
  const colour = name => getComputedStyle(canvas).getPropertyValue(name);
  map.rows.forEach((row, i) => {
    const top = i * place.row;
    pen.fillStyle = colour('--faint');
    pen.fillText(row.label, 0, top + place.row / 2, place.x(0) - 6);
    drawCells(pen, map, place, { points: row.past, top, colour: colour('--past'), from: 0, to: place.now });
    drawCells(pen, map, place, { points: row.coming, top, colour: colour('--coming'), from: place.now, to: Infinity });
    pen.fillStyle = colour('--hurts');
    for (const move of row.moves)
      pen.fillRect(Math.min(place.now - 3, place.x(move.endedUnixMs) - 1.5), top, 3, place.row - 1);
  });
  drawAxis(pen, map, place, colour('--ink'));
  for (const mark of new Set(map.rows.flatMap(row => row.marks)))
    drawMark(pen, map, place, { mark, colour: colour('--reshard'), ground: colour('--ground') });
}

/** What is under the pointer: a row, and its figures in words; null beside the map.
 * @param {HTMLCanvasElement} canvas
 * @param {DemandMap} map
 * @param {{ offsetX: number, offsetY: number }} event */
export function pointedAt(canvas, map, { offsetX, offsetY }) {
  const place = placeOf(canvas, map);
  const row = map.rows[Math.floor(offsetY / place.row)];
  if (!row) return null;
  const [points, source] = offsetX < place.now ? [row.past, 'measured'] : [row.coming, 'forecast'];
  const point = points.find(one => place.x(one.unixMs) <= offsetX && offsetX < place.x(one.endMs));
  const parts = [
    row.title + (point ? `, ${moment(point.unixMs)}: ${count(point.value)} requests/s ${source}` : ''),
    ...row.moves.map(move => `${move.to} took over from ${move.from} at ${moment(move.endedUnixMs)}`),
    ...row.marks.map(mark => mark.text),
  ];
  return { row, text: parts.join('; ') };
}

/** @param {Forecast} forecast
 * @returns {Point[]} */
function medianOf({ startUnixMs, stepSeconds, levels, values }) {
  const level = levels.indexOf(0.5);
  return level < 0 ? [] : pointsOf({ startUnixMs, stepSeconds, values: values.map(step => step[level]) });
}

/** @param {HTMLCanvasElement} canvas
 * @param {DemandMap} map
 * @returns {Place} */
function placeOf(canvas, { rows, fromMs, nowMs, toMs }) {
  const width = canvas.clientWidth;
  const left = width < NARROW ? LABEL_NARROW : LABEL;
  const now = Math.round(width - (toMs > nowMs ? FORECAST_SHARE * (width - left) : 1));
  const row = Math.min(ROW_MAX, Math.max(ROW_MIN, Math.floor(480 / Math.max(1, rows.length))));
  /** @param {number} unixMs */
  const x = unixMs => (unixMs <= nowMs
    ? now - (now - left) * Math.min(1, (nowMs - unixMs) / (nowMs - fromMs))
    : now + (width - now) * Math.min(1, (unixMs - nowMs) / (toMs - nowMs)));
  return { width, row, now, x, height: rows.length * row + AXIS };
}

/** The root makes small demand visible beside a hot shard. Cells end on whole pixels, so that they have no seams.
 * @param {CanvasRenderingContext2D} pen
 * @param {DemandMap} map
 * @param {Place} place
 * @param {{ points: Point[], top: number, colour: string, from: number, to: number }} cells */
function drawCells(pen, map, place, { points, top, colour, from, to }) {
  /** @param {number} unixMs */
  const edge = unixMs => Math.min(to, Math.max(from, Math.round(place.x(unixMs))));
  pen.fillStyle = colour;
  for (const { unixMs, endMs, value } of points) {
    pen.globalAlpha = 0.06 + 0.94 * Math.sqrt((value ?? 0) / (map.highest || 1));
    pen.fillRect(edge(unixMs), top, edge(endMs) - edge(unixMs), place.row - 1);
  }
  pen.globalAlpha = 1;
}

/** A triangle across the affected rows, which widens with time for a split and narrows for a merge. It is hollow until
 * the change is done.
 * @param {CanvasRenderingContext2D} pen
 * @param {DemandMap} map
 * @param {Place} place
 * @param {{ mark: Mark, colour: string, ground: string }} style */
function drawMark(pen, { rows }, place, { mark, colour, ground }) {
  const top = place.row * rows.findIndex(row => row.marks.includes(mark)) + 1;
  const bottom = place.row * (rows.findLastIndex(row => row.marks.includes(mark)) + 1) - 2;
  const right = Math.min(place.width - 1, place.x(mark.unixMs) + (mark.isDone ? 0 : MARK));
  const [tip, base] = mark.kind === 'split' ? [right - MARK, right] : [right, right - MARK];
  pen.beginPath();
  pen.moveTo(tip, (top + bottom) / 2);
  pen.lineTo(base, top);
  pen.lineTo(base, bottom);
  pen.closePath();
  [pen.fillStyle, pen.strokeStyle] = mark.isDone ? [colour, ground] : [ground, colour];
  pen.lineWidth = mark.isDone ? 1 : 1.5;
  pen.fill();
  pen.stroke();
}

/** @param {CanvasRenderingContext2D} pen
 * @param {DemandMap} map
 * @param {Place} place
 * @param {string} colour */
function drawAxis(pen, { fromMs, nowMs, toMs, isLive }, place, colour) {
  const end = place.height - AXIS;
  pen.fillStyle = colour;
  pen.fillRect(place.now - 0.5, 0, 1, end + 4);
  /** @type {(text: string, x: number, align: CanvasTextAlign) => void} */
  const write = (text, x, align) => {
    pen.textAlign = align;
    pen.fillText(text, x, end + AXIS / 2 + 2);
  };
  const labels = place.width < NARROW ? 1 : 4;
  for (let i = 0; i < labels; i++) {
    const unixMs = fromMs + (nowMs - fromMs) * i / labels;
    pen.fillRect(place.x(unixMs), end - 1, 1, 4);
    write(moment(unixMs), place.x(unixMs), i === 0 ? 'left' : 'center');
  }
  write(isLive ? 'now' : moment(nowMs), place.now, toMs > nowMs ? 'center' : 'right');
  if (toMs > nowMs) write(`+${span(toMs - nowMs)}`, place.width, 'right');
  pen.textAlign = 'left';
}
