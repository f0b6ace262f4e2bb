// The line of a node: from what it used, through now, into the band of its forecast, with its moves.

import { clock, move, percent, span } from './format.js';
import { drawing } from './elements.js';

const [WIDTH, HEIGHT] = [440, 66];

/** Room for the marks of moves, above and below. */
const MARK = 7;

/** A load beyond that is as bad as one that reaches it. */
const TOP_MAX = 1.5;

/** The part of the past that is shown of a young cluster, so that the line does not begin at "now". */
const PAST_MIN = 0.25;

/** The one scale of all nodes; null where nothing is forecast. */
export function frameOf(outlooks) {
  if (outlooks.length === 0) return null;
  const [{ startUnixMs: nowMs, stepSeconds, median }] = outlooks;
  const reachMs = 1000 * stepSeconds * median.length;
  const oldestMs = Math.min(nowMs, ...outlooks.map(one => one.past?.startUnixMs ?? nowMs));
  const highest = Math.max(...outlooks.map(one => Math.max(...one.high, ...(one.past?.values ?? []))));
  return {
    nowMs,
    fromMs: nowMs - Math.min(reachMs, Math.max(PAST_MIN * reachMs, nowMs - oldestMs)),
    toMs: nowMs + reachMs,
    top: Math.min(TOP_MAX, Math.max(1, highest)),
  };
}

export function lineOf(outlook, frame) {
  const x = unixMs => (WIDTH * (unixMs - frame.fromMs) / (frame.toMs - frame.fromMs)).toFixed(1);
  const y = share =>
    (MARK + (HEIGHT - 2 * MARK) * (1 - Math.min(frame.top, share) / frame.top)).toFixed(1);
  const ahead = values => [outlook.current, ...values]
    .map((share, i) => `${x(frame.nowMs + 1000 * outlook.stepSeconds * i)},${y(share)}`);
  const { median, high, low, threshold } = outlook;
  const text = inWords(outlook, frame);
  return drawing('svg', { class: 'line', viewBox: `0 0 ${WIDTH} ${HEIGHT}`, role: 'img', 'aria-label': text },
    drawing('title', {}, text),
    drawing('polygon', { class: 'band', points: [...ahead(high), ...ahead(low ?? median).toReversed()].join(' ') }),
    ...pieces(outlook, frame).map(points => drawing('polyline', {
      class: 'before', points: points.map(([unixMs, share]) => `${x(unixMs)},${y(share)}`).join(' '),
    })),
    drawing('polyline', { class: 'middle', points: ahead(median).join(' ') }),
    drawing('line', { class: 'limit', x1: 0, x2: WIDTH, y1: y(threshold), y2: y(threshold) }),
    drawing('line', { class: 'now', x1: x(frame.nowMs), x2: x(frame.nowMs), y1: 0, y2: HEIGHT }),
    ...(outlook.moves ?? []).filter(one => one.unixMs >= frame.fromMs).map(one => mark(one, outlook.node, x(one.unixMs))));
}

/** What was measured, in pieces between which nothing was; the last one goes on to now. */
function pieces({ past, current }, { fromMs, nowMs }) {
  const all = [[]];
  (past?.values ?? []).forEach((share, i) => {
    const unixMs = past.startUnixMs + 1000 * past.stepSeconds * (i + 0.5);
    if (share == null) all.push([]);
    else if (unixMs >= fromMs && unixMs < nowMs) all.at(-1).push([unixMs, share]);
  });
  if (all.at(-1).length > 0) all.at(-1).push([nowMs, current]);
  return all.filter(points => points.length > 0);
}

/** A triangle that points the way the node's load goes; hollow while the move has not begun. */
function mark(one, node, x) {
  const leaves = one.from === node;
  const [base, tip] = leaves ? [0, MARK] : [HEIGHT, HEIGHT - MARK];
  const text = `${clock(one.unixMs)}: ${move(one)}, ${one.state}`;
  const begun = one.state === 'done' || one.state === 'running';
  return drawing('g', { class: begun ? 'move' : 'move coming' },
    drawing('title', {}, text),
    drawing('line', { x1: x, x2: x, y1: MARK, y2: HEIGHT - MARK }),
    drawing('polygon', { points: `${x - 4},${base} ${+x + 4},${base} ${x},${tip}` }));
}

function inWords({ node, current, median, low, high, moves }, { nowMs, toMs }) {
  const moved = moves?.length > 0 ? `; ${moves.length} moves` : '';
  return `CPU of ${node}: ${percent(current)} now, ${percent(Math.min(...(low ?? median)))} to `
    + `${percent(Math.max(...high))} in the next ${span(toMs - nowMs)}${moved}`;
}
