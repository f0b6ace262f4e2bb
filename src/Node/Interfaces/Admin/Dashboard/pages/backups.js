import { read } from '../api.js';
import { element, show, table } from '../elements.js';
import { bytes, clock, moment, span } from '../format.js';
import { byClusterSize } from '../panels.js';
import { colored, facts, missingNote, nodeLink, note, shardLink, withCode } from '../text.js';

const SHARDS_SHOWN = 10;

/** @returns {import('../panels.js').Page} */
export default () => ({
  title: 'Backups',
  panels: [
    { id: 'continuous', title: 'Continuous backup', everyMs: byClusterSize, refresh: showContinuous },
    { id: 'standby', title: 'Standby', everyMs: byClusterSize, refresh: showStandby },
    { id: 'instructions', title: 'Back up and restore', refresh: showInstructions },
    { id: 'backups', title: 'Single backups', everyMs: byClusterSize, refresh: showBackups },
  ],
});

async function showStandby() {
  /** @type {Api.StandbyView} */
  const standby = await read('standby');
  /** @param {number | null | undefined} unixMs */
  const ago = unixMs => (unixMs == null ? 'not yet' : `${span(Math.max(0, standby.unixMs - unixMs))} ago`);
  show('standby', standby.problem ? element('p', { class: 'problem' }, ...withCode(standby.problem)) : null,
    standby.replicasWanted == null ? facts([['Role of this cluster', standby.role]]) : facts([
      ['Role of this cluster', standby.role], ['Archived', ago(standby.archivedUnixMs)],
      ['Replayed', colored(standby.isBehind ? 'error' : '', ago(standby.replayedUnixMs))],
      ['Verified', ago(standby.verifiedUnixMs)],
      ['Replicas loaded', `${standby.replicasLoaded} of ${standby.replicasWanted}`],
      ['Cores for the primary’s peak', standby.coresNeeded == null ? 'not known' : colored(
        standby.coresNeeded > (standby.cores ?? 0) ? 'warning' : '',
        `${standby.coresNeeded.toFixed(1)} of ${standby.cores?.toFixed(1)}`)],
    ]),
    standby.location ? element('pre', {}, standby.location) : null);
}

async function showContinuous() {
  /** @type {Api.ContinuousBackupView} */
  const backup = await read('backups/continuous');
  const problem = backup.problem ? element('p', { class: 'problem' }, ...withCode(backup.problem)) : null;
  if (!backup.windows) {
    show('continuous', problem, element('p', {}, 'No continuous backup is running.'));
    return;
  }
  const newest = backup.windows.length === 0 ? 'none' : `${span(1000 * (backup.ageSeconds ?? 0))} ago`;
  show('continuous', problem,
    facts([
      ['Newest restorable time', colored(backup.isBehind ? 'error' : '', newest)],
      ['Retention', span(1000 * (backup.retentionSeconds ?? 0))], ['Encrypted', backup.isEncrypted ? 'yes' : 'no'],
    ]),
    element('pre', {}, backup.location),
    backup.windows.length === 0 ? null : table([['Restorable from (UTC)'], ['To'], ['Length', 'number']],
      backup.windows, (/** @type {Api.RestoreWindow} */ period) => period.fromUnixMs,
      // Rounding inward keeps both ends restorable.
      (/** @type {Api.RestoreWindow} */ { fromUnixMs, toUnixMs }) => [
        dateAndTime(Math.min(fromUnixMs + 999, toUnixMs)), dateAndTime(toUnixMs), span(toUnixMs - fromUnixMs)]));
}

/** A form that `ctl restore --at` accepts.
 * @param {number} unixMs */
const dateAndTime = unixMs => `${new Date(unixMs).toISOString().slice(0, 10)} ${clock(unixMs)}`;

/** @param {import('../panels.js').State} state */
function showInstructions({ cluster }) {
  show('instructions',
    cluster.problems?.some(problem => problem.kind === 'shardWithoutMajority')
      ? element('p', { class: 'problem' }, 'A backup cannot finish while shards are unavailable.') : null,
    element('p', {}, 'A repository is a directory that all nodes mount, or s3://BUCKET/PREFIX.'),
    element('pre', {}, `shardstore ctl backup start --admin ${location.origin} --to REPOSITORY\n`
      + 'shardstore ctl restore --admin URL --from REPOSITORY --at 10m'));
}

/** @param {import('../panels.js').State} state */
async function showBackups({ cluster }) {
  /** @type {Api.BackupsView} */
  const { shards, missingNodes } = await read('backups');
  /** @param {Api.ShardBackupView} sent */
  const age = sent => `${span(Math.max(0, cluster.unixMs - sent.unixMs))} ago`;
  const content = shards.length === 0 ? [
    element('p', {}, 'No single backup has been taken since the nodes started.'),
  ] : [
    facts([
      ['Shards with a record',
        colored(shards.length < cluster.shardCount ? 'warning' : '', `${shards.length} of ${cluster.shardCount}`)],
      ['Least recent', age(shards[0])], ['Most recent', age(shards[shards.length - 1])],
    ]),
    table([['Shard', 'name'], ['Last sent'], ['By'], ['Checkpoint size', 'number']], shards.slice(0, SHARDS_SHOWN),
      (/** @type {Api.ShardBackupView} */ sent) => sent.shard, (/** @type {Api.ShardBackupView} */ sent) => [
        shardLink(sent.shard), moment(sent.unixMs), nodeLink(sent.node),
        sent.bytes === undefined ? 'unchanged' : bytes(sent.bytes)]),
    shards.length > SHARDS_SHOWN ? note(`The ${SHARDS_SHOWN} least recent shards are listed.`) : null,
  ];
  show('backups', note(...withCode('A node forgets these records when it restarts, and cannot know whether the client '
    + 'stored the data. Only the exit code of `ctl backup` shows that a backup is complete.')),
  missingNote(missingNodes), ...content);
}
