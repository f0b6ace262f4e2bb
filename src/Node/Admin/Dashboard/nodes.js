// Each node now, what it used, and what its CPU will be asked for.

import { actionButton, withActions } from './actions.js';
import { bytes, chance, clock, count, percent, span } from './format.js';
import { element, show, table } from './elements.js';
import { frameOf, lineOf } from './line.js';

const COLUMNS = [['Node', 'name'], ['CPU now', 'number'], ['CPU history and forecast', 'line'], ['Likely peak', 'number'],
  ['Overload'], ['Requests/s', 'number'], ['p99, ms', 'number'], ['Leads', 'number'], ['Stored', 'number']];

/** A smaller excess of the current CPU share over the forecast is noise. */
const BURST_MIN = 0.1;

/** @param outlooks Of the controller; null while there is none. */
export function showNodes(nodes, outlooks) {
  const byName = new Map((outlooks ?? []).map(outlook => [outlook.node, outlook]));
  const frame = frameOf(outlooks ?? []);
  document.getElementById('nodes-note').textContent = frame
    ? `CPU as a share of each node's capacity. History is blue, the forecast for the next ${span(frame.toMs - frame.nowMs)} `
      + 'and its range are orange, and the limit is dashed. Red marks are moves: ▼ outgoing, ▲ incoming.'
    : 'CPU as a share of each node\'s capacity. There is no forecast yet.';
  show('nodes', table(
    withActions(COLUMNS), nodes, node => node.name, node => row(node, byName.get(node.name), frame)));
}

function row(node, outlook, frame) {
  const use = node.utilization;
  return [
    element('span', { class: node.state === 'active' ? null : 'problem', title: node.drainProblem }, labelOf(node)),
    element('span', { class: use?.cpuShare > outlook?.threshold ? 'problem' : null }, percent(use?.cpuShare)),
    outlook && lineOf(outlook, frame),
    peakOf(outlook, use),
    outlook && element('span', { class: outlook.overloadProbability > 0.5 ? 'problem' : null }, danger(outlook)),
    count(use?.opsPerSecond),
    use ? use.requestMsP99.toFixed(1) : '–',
    `${node.shardsLed} of ${node.replicasHeld}`,
    bytes(use?.storedBytes ?? 0),
    node.state === 'draining'
      ? actionButton('undrain', 'End drain', node.name) : actionButton('drain', 'Drain', node.name),
  ];
}

/** The forecast starts from the load of the last several seconds, so it does not contain a burst that has just begun.
 * @param {{ peak?: number } | undefined} outlook
 * @param {{ cpuShare: number } | undefined} use */
function peakOf(outlook, use) {
  if (outlook?.peak == null || !(use?.cpuShare > outlook.peak)) return percent(outlook?.peak);
  const [now, later] = [percent(use.cpuShare), percent(outlook.peak)];
  return use.cpuShare - outlook.peak < BURST_MIN ? now : `${now} now, then ${later}`;
}

function danger(outlook) {
  if (outlook.current > outlook.threshold) return 'now';
  const likely = chance(outlook.overloadProbability);
  return outlook.breachUnixMsP50 == null ? likely : `${likely}, from ${clock(outlook.breachUnixMsP50)}`;
}

function labelOf({ name, state, maintenanceUntilUnixMs }) {
  if (state !== 'active') return `${name} is ${state}`;
  return maintenanceUntilUnixMs ? `${name} is in maintenance` : name;
}
