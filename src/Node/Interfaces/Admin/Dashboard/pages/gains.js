// What balancing has gained and cost, and whether the cluster is ready for the announced events.
import { read } from '../api.js';
import { element, show, table } from '../elements.js';
import { bytes, count, moment, span } from '../format.js';
import { rangePanel } from '../range.js';
import { slotsPanel } from '../slots.js';
import { colored, facts, note, withCode } from '../text.js';

const TIME_COLUMNS = [['Time of all nodes', 'name'], ['Measured', 'number'], ['Without moves, estimated', 'number'],
  ['Avoided', 'number']];
const EVENT_COLUMNS = [['Event', 'name'], ['For'], ['Start'], ['Lasts', 'number'], ['Factor', 'number'], ['State'],
  ['Why', 'words']];

/** The style and the words of each state.
 * @type {Record<string, [string, string]>} */
const STATES = {
  ready: ['ok', 'ready'], preparing: ['warning', 'preparing'], notReady: ['problem', 'not ready'],
  absent: ['', 'did not occur'],
};

/** @returns {import('../panels.js').Page} */
export default () => ({
  title: 'Gains', panels: [{ id: 'gains', everyMs: 2000, refresh: showGains }, rangePanel, slotsPanel],
});

async function showGains() {
  /** @type {Api.GainsView} */
  const { overloads, overCapacity, overThreshold, moves, events } = await read('gains');
  show('gains',
    element('h2', {}, `Overloads since ${moment(overloads.sinceUnixMs)}`),
    facts([
      ['Avoided', count(overloads.avoided)], ['Occurred as forecast', count(overloads.foreseen)],
      ['Missed', count(overloads.missed)], ['False alarms', count(overloads.inVain)],
    ]),
    table(TIME_COLUMNS, [timeCells('Over capacity', overCapacity), timeCells('Over the threshold', overThreshold)],
      () => null, (/** @type {unknown[]} */ cells) => cells),
    note('An overload is counted a few minutes after its end.'),
    element('h2', {}, 'Cost of the moves'),
    facts([
      ['Leader transfers', count(moves.leaderTransfers)], ['Replica moves', count(moves.replicaMoves)],
      ['Splits and merges', count(moves.splitsAndMerges)], ['Failures', count(moves.failures)],
      ['Copied', bytes(moves.copiedBytes)], ['Time spent copying', span(1000 * moves.copySeconds)],
    ]),
    element('h2', {}, 'Announced events'),
    events.length === 0 ? note("No event is announced in the policy's profiles.")
      : table(EVENT_COLUMNS, events, () => null, eventCells));
}

/** @param {string} name
 * @param {Api.OverloadTimeView} time */
const timeCells = (name, { seconds, secondsWithoutMoves, secondsAvoided }) => [
  name, span(1000 * seconds), span(1000 * secondsWithoutMoves),
  secondsAvoided < 0 ? colored('problem', `−${span(-1000 * secondsAvoided)}`) : span(1000 * secondsAvoided),
];

/** @param {Api.AnnouncedEventView} event */
const eventCells = ({ name, scope, startUnixMs, endUnixMs, factor, state, reason }) => [
  name, scope, moment(startUnixMs), span(endUnixMs - startUnixMs), `${factor}`,
  colored(...STATES[state] ?? ['', state]), element('span', {}, ...withCode(reason)),
];
