// What the balancer would do, does, and did.

import { actionButton, remember, withActions } from './actions.js';
import { read } from './api.js';
import { bytes, moment, move, percent, span, words } from './format.js';
import { element, show, table } from './elements.js';
import { byClusterSize } from './panels.js';
import { link, withCode } from './text.js';

const ENDED_MAX = 12;

const older = element('input', { type: 'checkbox' });

const MOVE_COLUMNS = [['Move', 'name'], ['Began'], ['Stage'], ['Took', 'number'], ['Sent', 'number'],
  ['Reason and outcome', 'words']];

const STYLES = { Done: 'ok', Failed: 'problem' };

/** Kinds of moves that copy a shard's data. */
const COPYING = ['replicaMove', 'addReplica'];

/** Stages of a copy in which it can still be given up. */
const CANCELLED_IN = ['Planned', 'Seeding', 'CatchingUp', 'ShiftingReads'];

/** Words for the verdict on a move that the balancer called for. */
const VERDICTS = {
  yes: 'it helped', no: 'it did not help', notNeeded: 'it was not needed', ordered: 'ordered by an operator',
  placement: 'not made to reduce load',
  cannotTellYet: 'too early to tell whether it helped', cannotTell: 'too few measurements to evaluate it',
};

export function showRecommendations(rows, nowMs) {
  remember(rows);
  if (rows.length === 0)
    return show('recommendations', element('p', { class: 'note' }, 'None: no node is overloaded, or no move would help.'));
  return show('recommendations', table(
    withActions([['Move', 'name'], ['Urgency', 'number'], ['State'], ['When'], ['Why', 'words']]), rows,
    row => row.id ?? move(row),
    row => [
      move(row), row.state === 'proposed' || row.urgency > 0 ? `${Math.round(row.urgency)}` : '–',
      stateOf(row), whenOf(row, nowMs), row.reason, decisions(row),
    ]));
}

/** @param {(move: Api.MigrationView) => boolean} [concerns] Selects the moves of one node or shard.
 * @returns {import('./panels.js').PanelSpec} */
export function movesPanel(concerns) {
  /** @param {import('./panels.js').State} state */
  async function refresh({ cluster }) {
    const [migrations, history] = await Promise.all([read('migrations'), read('recommendations/history')]);
    const begin = concerns ? null : actionButton('migrate', 'Move a shard …');
    showMoves(concerns ? migrations.filter(concerns) : migrations, history, cluster.unixMs, begin);
  }
  const controls = [element('label', {}, older, ' Show older moves')];
  return { id: 'moves', title: 'Moves', controls, everyMs: byClusterSize, refresh };
}

/** @param history Recommendations that ended, with what came of them. */
function showMoves(migrations, history, nowMs, begin) {
  const outcomes = new Map(history.filter(row => row.migrationId != null).map(row => [row.migrationId, row.help]));
  const running = migrations.filter(one => one.endedUnixMs == null);
  const ended = migrations.filter(one => one.endedUnixMs != null)
    .sort((a, b) => b.endedUnixMs - a.endedUnixMs).slice(0, older.checked ? undefined : ENDED_MAX);
  if (running.length + ended.length === 0) return show('moves', element('p', { class: 'note' }, 'None yet.'), begin);
  return show('moves', table(
    running.length > 0 ? withActions(MOVE_COLUMNS) : MOVE_COLUMNS,
    [...running, ...ended], one => one.id,
    one => [
      link(`/shards/${one.shard}`, move(one)), moment(one.startedUnixMs),
      element('span', { class: isCancelled(one) ? null : STYLES[one.stage] ?? 'warning' }, stageOf(one)),
      span(Math.max(0, (one.endedUnixMs ?? nowMs) - one.startedUnixMs)),
      COPYING.includes(one.kind) && (one.bytesMoved > 0 || one.stage !== 'Failed') ? bytes(one.bytesMoved) : '–',
      element('span', {}, ...withCode(reasonOf(one, outcomes.get(one.id)))),
      COPYING.includes(one.kind) && CANCELLED_IN.includes(one.stage)
        ? actionButton('cancel', 'Cancel', `${one.id}`, `the move of ${move(one)}`) : null,
    ]), begin);
}

function decisions(row) {
  if (row.id == null || !['proposed', 'approved'].includes(row.state)) return null;
  const [of, name] = [`${row.id}`, move(row)];
  return element('span', {}, row.needsApproval ? actionButton('approve', 'Approve', of, name) : null,
    actionButton('veto', 'Veto', of, name));
}

function stateOf(row) {
  if (row.needsApproval) return `#${row.id} waits for approval`;
  return row.vetoedUntilUnixMs ? `vetoed until ${moment(row.vetoedUntilUnixMs)}` : row.state;
}

function whenOf(row, nowMs) {
  if (row.executeUnixMs == null) return '–';
  return row.executeUnixMs <= nowMs ? 'now' : `in ${span(row.executeUnixMs - nowMs)}`;
}

const isCancelled = one => one.stage === 'Failed' && one.problem === 'cancelled';

function stageOf(one) {
  if (isCancelled(one)) return 'cancelled';
  const part = one.bytesTotal > 0 && one.stage === 'Seeding' ? ` ${percent(one.bytesMoved / one.bytesTotal)}` : '';
  const left = one.secondsLeft == null ? '' : `, ${span(1000 * one.secondsLeft)} left`;
  return `${words(one.stage)}${part}${left}`;
}

function reasonOf(one, help) {
  const outcome = help ? ` Outcome: ${VERDICTS[help.verdict] ?? help.verdict}.` : '';
  const slowed = one.slowsWriters ? '; writers are slowed down' : '';
  const limit = one.limitedBy ? ` (limited by ${one.limitedBy}${slowed})` : '';
  return `${(isCancelled(one) ? null : one.problem) ?? one.reason}${limit}${outcome}`;
}
