// The table of nodes, with their current load and the forecast of their CPU.
import { actionButton, withActions } from './actions.js';
import { hasController, loadOf } from './current.js';
import { element, table } from './elements.js';
import { bytes, chance, clock, count, latency, percent, span } from './format.js';
import { frameOf, lineOf } from './line.js';
import { colored, nodeLink } from './text.js';

const BRIEF = [['Node', 'name'], ['State'], ['CPU', 'number'], ['CPU history and forecast', 'line'],
  ['Requests/s', 'number']];
const FULL = [...BRIEF, ['Latency, p99', 'number'], ['Likely peak', 'number'], ['Chance of overload'],
  ['Leads', 'number'], ['Replicas', 'number'], ['Stored', 'number']];

/** A smaller excess of the current CPU share over the forecast is noise. */
const BURST_MIN = 0.1;

/** @param {Api.NodeView[]} nodes
 * @param {Api.NodeForecastView[]} forecasts */
export function nodeTable(nodes, forecasts, isBrief = false) {
  const frame = frameOf(forecasts);
  return table(isBrief ? BRIEF : withActions(FULL), nodes, (/** @type {Api.NodeView} */ node) => node.name,
    (/** @type {Api.NodeView} */ node) => {
      const load = loadOf(node);
      const forecast = load && forecasts.find(one => one.node === node.name);
      return [
        nodeLink(node.name), stateOf(node),
        colored(forecast && load.cpuShare > forecast.threshold ? 'problem' : '', percent(load?.cpuShare)),
        forecast && lineOf(forecast, frame), count(load?.opsPerSecond), latency(load),
        forecast ? peakOf(forecast, load) : '–', forecast ? dangerOf(forecast) : '–',
        ledBy(node, nodes), `${node.replicasHeld}`, bytes(load?.storedBytes), drainButton(node),
      ];
    });
}

/** @param {Api.NodeView} node */
export function stateOf(node) {
  const silence = node.utilization ? ` for ${span(1000 * Math.round(node.utilization.ageMs / 1000))}` : '';
  if (node.state === 'down') return colored('problem', `down${silence}`);
  if (!loadOf(node)) return colored('warning', `no report${silence}`);
  if (node.state !== 'active') return element('span', { class: 'warning', title: node.drainProblem }, node.state);
  return node.maintenanceUntilUnixMs ? colored('warning', 'in maintenance') : colored('ok', 'up');
}

/** @type {(node: Api.NodeView, nodes: Api.NodeView[]) => string} */
export const ledBy = (node, nodes) => (hasController(nodes) && node.state !== 'down' ? `${node.shardsLed}` : '–');

/** @param {Api.NodeView} node */
export const drainButton = ({ state, name }) =>
  (state === 'draining' ? actionButton('undrain', 'End drain', name) : actionButton('drain', 'Drain', name));

/** The forecast starts from the load of the last several seconds, so it does not contain a burst that has just begun.
 * @param {Api.NodeForecastView} forecast
 * @param {Api.UtilizationView} load */
function peakOf({ peak }, { cpuShare }) {
  if (peak === undefined || cpuShare <= peak) return percent(peak);
  return cpuShare - peak < BURST_MIN ? percent(cpuShare) : `${percent(cpuShare)} now, then ${percent(peak)}`;
}

/** @param {Api.NodeForecastView} forecast */
function dangerOf({ current, threshold, overloadProbability, breachUnixMsP50 }) {
  if (current > threshold) return colored('problem', 'overloaded now');
  const likely = chance(overloadProbability);
  return breachUnixMsP50 === undefined ? likely : colored('problem', `${likely}, from ${clock(breachUnixMsP50)}`);
}
