// The dashboard: reads the cluster's state again and again while somebody looks, and shows it.

import { actionButton, withActions } from './actions.js';
import { read, readIfKnown } from './api.js';
import { bytes, clock, count } from './format.js';
import { element, show, table } from './elements.js';
import { demandMap, drawMap, pointedAt } from './heatmap.js';
import { showBigKeys, showHotKeys } from './keys.js';
import { showMoves, showRecommendations } from './moves.js';
import { showNodes } from './nodes.js';
import { renew } from './session.js';

/** The state changes by the second; demand and its forecast by the step. */
const STATE_EVERY_MS = 1000;
const DEMAND_EVERY_MS = [2000, 30000];
const HOT_KEYS_EVERY_MS = 3000;
const STEPS_SHOWN = 60;
const EVENTS_SHOWN = 15;

const canvas = document.getElementById('demand');
let cluster = null;
let map = null;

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
function showOutlook({ outlook, overloads }) {
  const kinds = { short: 'problem', expected: 'warning', unknown: 'note' };
  show('outlook', outlook && element('p', { class: kinds[outlook.state] }, outlook.sentence),
    overloads && element('p', { class: 'note' }, overloads.sentence));
}

function showAlerts(alerts) {
  document.getElementById('alerts').hidden = alerts.length === 0;
  show('alerts', element('ul', {}, ...alerts.map(alert =>
    element('li', { class: alert.severity === 'error' ? 'problem' : 'warning' }, alert.text))));
}

async function showDemand() {
  const step = cluster?.forecastStepSeconds ?? (await read('cluster')).forecastStepSeconds;
  const [shards, series, forecasts, migrations] = await Promise.all([
    read('shards'), read(`series?metric=opsPerSecond&step=${step}&points=${STEPS_SHOWN}`), readIfKnown('forecasts'),
    read('migrations'),
  ]);
  map = demandMap(shards, series, forecasts, migrations.filter(move => move.stage === 'Done'));
  drawMap(canvas, map);
  const which = map.hidden > 0 ? `The ${map.rows.length} busiest of ${shards.length} shards` : 'Every shard';
  const note = `${which}, requests/s in steps of ${step} s: actual in blue, forecast in orange, moves in red. `
    + `The darkest color is ${count(map.highest)}.`;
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
      coming.length > 0 ? count(Math.max(...coming)) : '–', bytes(shard.demand?.sizeBytes ?? 0),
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

repeat(showState, () => STATE_EVERY_MS);
repeat(showHotKeys, () => HOT_KEYS_EVERY_MS);
repeat(showDemand, () => {
  const [shortest, longest] = DEMAND_EVERY_MS;
  return Math.min(longest, Math.max(shortest, 500 * (cluster?.forecastStepSeconds ?? 0)));
});
