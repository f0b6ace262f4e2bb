// The schedule of the cluster's size, and the state of automatic scaling.
import { read } from './api.js';
import { element, show, table } from './elements.js';
import { count, moment } from './format.js';
import { facts, note, withCode } from './text.js';

/** @typedef {{ fromUnixMs: number, nodes: number, reason: string }} Period */
/** @typedef {{ mode: string, provider?: string, minNodes: number, maxNodes?: number, schedule: Period[],
 *   sentences: string[], plannedNodeHoursSaved?: number, nodeHoursSaved?: number }} Scaling */

const COLUMNS = [['From', 'name'], ['Nodes', 'number'], ['Reason']];

/** @returns {Promise<void>} */
export async function showScaling() {
  /** @type {Scaling} */
  const scaling = await read('scaling');
  const { sentences: [finding, ...details], schedule, minNodes, maxNodes } = scaling;
  const summary = facts([
    ['Mode', scaling.mode], ['Provider', scaling.provider ?? 'none'],
    ['Allowed nodes', maxNodes ? `${minNodes} to ${maxNodes}` : `${minNodes} or more`],
    ['Node-hours that the schedule saves', count(scaling.plannedNodeHoursSaved)],
    ['Node-hours saved in the last day', count(scaling.nodeHoursSaved)],
  ]);
  const explanation = note(...withCode(details.join(' ')));
  show('scaling', element('p', {}, finding), explanation, summary, schedule.length < 2 ? null : table(
    COLUMNS, schedule, (/** @type {Period} */ period) => `period ${schedule.indexOf(period)}`,
    (/** @type {Period} */ period) => [moment(period.fromUnixMs), `${period.nodes}`, period.reason]));
}
