// The dashboard: reads the cluster's state again and again while somebody looks, and shows it.

import { actionButton, withActions } from './actions.js';
import { read, readIfKnown } from './api.js';
import { bytes, clock, count } from './format.js';
import { element, show, table } from './elements.js';
import { demandMap, drawMap, pointedAt } from './heatmap.js';
import { readHistory, showHistory } from './history.js';
import { showBigKeys, showHotKeys } from './keys.js';
import { showLearning } from './learning.js';
import { showMoves, showRecommendations } from './moves.js';
import { showNodes } from './nodes.js';
import { readSeries, selectedRange } from './range.js';
import { readReshards, showReshards } from './reshards.js';
import { renew } from './session.js';
import { showSlowLog } from './slowlog.js';
import { showZones } from './zones.js';

/** The state changes by the second; a long time range and a large cluster are read less often. */
const STATE_EVERY_MS = 1000;
const PAST_EVERY_MS = [2000, 30000];
const REFRESHES_PER_RANGE = 360;
const PAUSE_MS_PER_SHARD = 30;
const HOT_KEYS_EVERY_MS = 3000;
const SLOW_LOG_EVERY_MS = 3000;
const ZONES_EVERY_MS = 5000;
const LEARNING_EVERY_MS = 5000;
const EVENTS_SHOWN = 15;

const canvas = document.getElementById('demand');
let cluster = null;
let map = null;
let pastTurn = 0;
let pastDueMs = 0;

async function showState() {
  const [now, nodes, outlooks, rows, migrations, history, alerts, events] = await Promise.all([
    read('cluster'), read('nodes'), readIfKnown('forecasts/nodes'), readIfKnown('recommendations'),
    read('migrations'), read('recommendations/history'), read('alerts'), read(`events?limit=${EVENTS_SHOWN}`),
  ]);
  cluster = now;
  showSummary(now);
  showOutlook(now);
  showAlerts(alerts);
  showNodes(nodes, outlooks);
  showRecommendations(rows, now.unixMs);
  showMoves(migrations, history, now.unixMs);
  show('events', table(
    [['Time'], ['Event', 'words']], events.toReversed(), one => one.sequence, one => [clock(one.unixMs), one.text]));
  document.querySelector('main').hidden = false;
}

function showSummary(now) {
  const state = now.state === 'ok' ? 'ok' : now.state === 'degraded' ? 'warning' : 'problem';
  show('summary',
    element('strong', { class: state }, now.state), ` ${now.reasons.join('; ')} · ${now.nodesUp} of ${now.nodeCount} nodes up · `
    + `${now.shardCount} shards · ${count(now.opsPerSecond)} requests/s · ${bytes(now.storedBytes)} stored · balancer `
    + `${now.balancerMode}, policy ${now.policyVersion} · reported by ${now.node} at ${clock(now.unixMs)}`);
}

/** In the words of the node; one of an older release says nothing. */
function showOutlook({ outlook, overloads, upgradeReminder }) {
  const kinds = { short: 'problem', expected: 'warning', unknown: 'note' };
  show('outlook', outlook && element('p', { class: kinds[outlook.state] }, outlook.sentence),
    overloads && element('p', { class: 'note' }, overloads.sentence),
    upgradeReminder && element('p', { class: 'warning' }, upgradeReminder));
}

function showAlerts(alerts) {
  document.getElementById('alerts').hidden = alerts.length === 0;
  // Every stall of the last ten minutes is an alert, and a series of them would fill the screen.
  const stalls = alerts.filter(alert => alert.kind === 'stall');
  const earlier = stalls.length > 1 ? ` (and ${stalls.length - 1} more; see the events)` : '';
  const shown = [
    ...alerts.filter(alert => alert.kind !== 'stall'),
    ...stalls.slice(-1).map(stall => ({ ...stall, text: stall.text + earlier })),
  ];
  show('alerts', element('ul', {}, ...shown.map(alert =>
    element('li', { class: alert.severity === 'warning' ? 'warning' : 'problem' }, alert.text))));
}

/** Shows the charts and the heat map, which share one time range. */
async function showPast() {
  const [turn, before] = [++pastTurn, cluster ?? await read('cluster')];
  const { seconds } = await selectedRange(before);
  const step = before.forecastStepSeconds;
  const [history, nodes, shards, series, forecasts, migrations, reshards] = await Promise.all([
    readHistory(seconds, step), read('nodes'), read('shards'), readSeries('metric=opsPerSecond', seconds, step),
    readIfKnown('forecasts'), read('migrations'), readReshards(),
  ]);
  // The time is read last and from the cluster, so that nothing that has happened lies after it.
  const { unixMs: nowMs } = await read('cluster');
  // Another range was selected meanwhile.
  if (turn !== pastTurn) return;
  const period = { fromMs: nowMs - 1000 * seconds, nowMs };
  showHistory(history, nodes, period);
  showReshards(reshards, nowMs);
  const moves = migrations.filter(move => move.stage === 'Done');
  map = demandMap({ shards, series, forecasts, moves, reshards }, period);
  showDemand(shards);
  const [shortest, longest] = PAST_EVERY_MS;
  const pauseMs = Math.max(1000 * seconds / REFRESHES_PER_RANGE, PAUSE_MS_PER_SHARD * shards.length);
  pastDueMs = performance.now() + Math.min(longest, pauseMs) - shortest;
}

function showDemand(shards) {
  drawMap(canvas, map);
  const which = map.hidden > 0 ? `The ${map.rows.length} busiest of ${shards.length} shards` : 'Every shard';
  const note = `${which}, requests/s: actual in blue, and the forecast in orange on its own time scale. The strongest `
    + `color is ${count(map.highest)}. Moves are red. Splits ◀ and merges ▶ are purple, `
    + `and hollow until they are done.`;
  document.getElementById('demand-note').textContent = note;
  showShards(map);
}

function showShards({ rows }) {
  show('shards', table(
    withActions([['Shard', 'name'], ['Leader'], ['Replicas'], ['Requests/s', 'number'],
      ['Forecast peak', 'number'], ['Size', 'number'], ['Placement']]),
    rows, ({ shard }) => shard.id,
    ({ shard, coming }) => [
      `${shard.id}`, shard.leader ?? 'none', shard.replicas.map(replica => replica.node).join(', '),
      count(shard.demand && shard.demand.readsPerSecond + shard.demand.writesPerSecond),
      coming.length > 0 ? count(Math.max(...coming.map(point => point.value))) : '–', bytes(shard.demand?.sizeBytes ?? 0),
      element('button', { type: 'button', 'data-shard': shard.id, 'aria-label': `Ask why shard ${shard.id} is there` }, 'Ask'),
      actionButton('migrate', 'Move …', `${shard.id}`, `shard ${shard.id}`),
    ]));
}

async function showWhy(shard) {
  const why = await read(`why/${shard}`).catch(problem => ({ sentences: [problem.message] }));
  show('why', ...why.sentences.map(sentence => element('p', {}, sentence)));
}

/** One round at a time, and none while nobody looks. Who looks decides what is shown. */
async function repeat(task, pauseMs) {
  for (;;) {
    if (!document.hidden) {
      try {
        await renew();
        await task();
        document.body.classList.remove('is-old');
      } catch (problem) {
        document.body.classList.add('is-old');
        show('summary', element('span', { class: 'problem' }, `This node is not responding (${problem.message}); retrying.`));
      }
    }
    await new Promise(resolve => setTimeout(resolve, pauseMs()));
  }
}

canvas.addEventListener('pointermove', event => {
  const pointed = map && pointedAt(canvas, map, event);
  if (pointed) document.getElementById('pointed').textContent = pointed.text;
});
canvas.addEventListener('click', event => {
  const pointed = map && pointedAt(canvas, map, event);
  if (pointed) showWhy(pointed.row.shard.id);
});
document.getElementById('shards').addEventListener('click', event => {
  if (event.target.dataset.shard) showWhy(event.target.dataset.shard);
});
document.getElementById('scan-keys').addEventListener('click', showBigKeys);
addEventListener('resize', () => map && drawMap(canvas, map));
// The first history may arrive while the page is still hidden, when the map has no width.
new ResizeObserver(() => map && canvas.width === 0 && drawMap(canvas, map)).observe(document.querySelector('main'));
addEventListener('hashchange', () => {
  pastDueMs = 0;
  // If this fails, the regular refresh tries again and reports the problem.
  showPast().catch(() => {});
});

repeat(showState, () => STATE_EVERY_MS);
repeat(showHotKeys, () => HOT_KEYS_EVERY_MS);
repeat(showSlowLog, () => SLOW_LOG_EVERY_MS);
repeat(showLearning, () => LEARNING_EVERY_MS);
repeat(showZones, () => Math.max(ZONES_EVERY_MS, PAUSE_MS_PER_SHARD * (cluster?.shardCount ?? 0)));
repeat(() => performance.now() >= pastDueMs && showPast(), () => PAST_EVERY_MS[0]);
