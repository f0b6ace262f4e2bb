import { read } from '../api.js';
import { element, show, table } from '../elements.js';
import { bytes, count, percent, span } from '../format.js';
import { byClusterSize } from '../panels.js';
import { colored, note, withCode } from '../text.js';

const STREAM_COLUMNS = [
  ['Stream', 'name'], ['Keys'], ['Database'], ['Entries', 'number'], ['Stored', 'number'], ['Limit', 'number'],
  ['Retention', 'number'], ['Backlog', 'number'], ['Delay', 'number'],
];
const SLOTS = 16_384;
const GROUP_COLUMNS = [
  ['Stream', 'name'], ['Group'], ['Lag', 'number'], ['Oldest', 'number'], ['Of the limit', 'number'],
  ['Missed', 'number'],
];

/** @typedef {{ stream: string, group: Api.ChangeGroupView }} GroupRow */

/** @returns {import('../panels.js').Page} */
export default () => ({
  title: 'Change streams', panels: [{ id: 'changes', everyMs: byClusterSize, refresh: showStreams }],
});

async function showStreams() {
  /** @type {Api.ChangeStreamView[]} */
  const streams = await read('changes');
  if (streams.length === 0) {
    show('changes', element('p', {}, ...withCode('There are no change streams. Add one with `ctl changes create`.')));
    return;
  }
  const groups = streams.flatMap(stream => stream.groups.map(group => ({ stream: stream.name, group })));
  show('changes',
    ...streams.map(({ problem }) => problem ? element('p', { class: 'problem' }, problem) : null),
    ...streams.filter(stream => !isComplete(stream)).map(({ name }) => element('p', { class: 'problem' },
      `A shard that holds the stream ${name} is unavailable, so its entries and groups are not known.`)),
    table(STREAM_COLUMNS, streams, (/** @type {Api.ChangeStreamView} */ stream) => stream.name, streamCells),
    groups.length === 0 ? null : table(
      GROUP_COLUMNS, groups, (/** @type {GroupRow} */ row) => `${row.stream} ${row.group.name}`, groupCells),
    note('The backlog has not reached the stream yet. A group misses entries when its lag reaches the limit.'));
}

/** @param {Api.ChangeStreamView} stream */
const isComplete = stream => stream.partitions.every(partition => partition.length != null);

/** @param {Api.ChangeStreamView} stream */
function streamCells(stream) {
  /** @param {(partition: Api.ChangePartitionView) => number | undefined} value */
  const sum = value => stream.partitions.reduce((total, partition) => total + (value(partition) ?? 0), 0);
  /** @type {(isKnown: boolean, content: string | HTMLElement) => string | HTMLElement} */
  const ifKnown = (isKnown, content) => (isKnown ? content : colored('problem', 'Unavailable'));
  // A shard that has not answered may have a backlog, so only a value above zero says anything then.
  const knowsBacklog = stream.connectedSlots === SLOTS || stream.backlogBytes > 0;
  return [
    stream.name, stream.match, `${stream.database ?? 'all'}`,
    ifKnown(isComplete(stream), count(sum(partition => partition.length))),
    ifKnown(isComplete(stream), bytes(sum(partition => partition.bytes))),
    bytes(stream.bytesMax), span(1000 * stream.retentionSeconds),
    ifKnown(knowsBacklog, colored(stream.problem ? 'problem' : '', bytes(stream.backlogBytes))),
    ifKnown(knowsBacklog, span(1000 * stream.delaySeconds)),
  ];
}

/** @param {GroupRow} row */
const groupCells = ({ stream, group }) => [
  stream, group.name, count(group.lag), span(1000 * group.lagSeconds),
  colored(group.limitShare >= 0.5 ? 'warning' : '', percent(group.limitShare)),
  colored(group.missed > 0 ? 'problem' : '', count(group.missed)),
];
