// Splits and merges of shards: their list, and their marks on the heat map.
import { read } from './api.js';
import { element, show, table } from './elements.js';
import { bytes, moment, span, words } from './format.js';

/** @typedef {{ id: number, firstSlot: number, lastSlot: number }} Slots */
/** @typedef {{ id: number, kind: string, stage: string, parents: Slots[], children: Slots[], startedUnixMs: number,
 *   endedUnixMs?: number, bytes: number, reason: string, error?: string }} Reshard */
/** @typedef {{ kind: string, shards: number[], reason: string, startUnixMs: number, needsApproval: boolean,
 *   command: string }} Proposal */
/** @typedef {{ reshards: Reshard[], proposals: Proposal[], splits?: string }} Reshards */
/** @typedef {{ kind: string, unixMs: number, isDone: boolean, slots: Slots[], text: string }} Mark */

const ENDED_MAX = 8;
const COLUMNS = [['Change', 'name'], ['State'], ['Start'], ['Took', 'number'], ['Copied', 'number'],
  ['Reason', 'words']];

/** @type {Record<string, string>} */
const MODES = {
  automatic: 'Shards are split automatically.',
  partly: 'Most splits and merges start automatically, but those that wait for approval need an operator.',
  approve: 'The balancer only proposes splits and merges. An operator starts them.',
  off: 'Automatic splits are turned off.',
};

/** @returns {Promise<Reshards>} */
export const readReshards = () => read('reshards');

/** @param {Reshards} state
 * @param {number} nowMs */
export function showReshards({ reshards, proposals, splits }, nowMs) {
  const running = reshards.filter(one => one.endedUnixMs === undefined);
  const ended = reshards.filter(one => one.endedUnixMs !== undefined)
    .sort((a, b) => b.startedUnixMs - a.startedUnixMs).slice(0, ENDED_MAX);
  const rows = [
    ...proposals.map(one => proposalRow(one, nowMs)), ...[...running, ...ended].map(one => reshardRow(one, nowMs))];
  const hasExceptions = splits === 'automatic' && proposals.some(one => one.needsApproval);
  const mode = hasExceptions ? MODES.partly : MODES[splits ?? ''];
  const note = `${rows.length === 0 ? 'None yet. ' : ''}${mode ?? ''}`;
  show('reshards', element('p', { class: 'note' }, note),
    rows.length === 0 ? null : table(COLUMNS, rows, () => null, (/** @type {unknown[]} */ row) => row));
}

/** A finished change is marked at its end, a running one at the present and a proposed one at its planned start.
 * A failed one has changed nothing, so it has no mark.
 * @param {Reshards} state
 * @param {Slots[]} shards
 * @param {number} nowMs
 * @returns {Mark[]} */
export function marksOf({ reshards, proposals }, shards, nowMs) {
  return [
    ...reshards.filter(one => one.stage !== 'Failed').map(one => ({
      kind: one.kind,
      unixMs: Math.min(nowMs, one.endedUnixMs ?? nowMs),
      isDone: one.stage === 'Done',
      slots: one.parents,
      text: `${nameOf(one)} ${one.endedUnixMs === undefined ? 'in progress' : `at ${moment(one.endedUnixMs)}`}`,
    })),
    ...proposals.map(one => ({
      kind: one.kind,
      unixMs: Math.max(nowMs, one.startUnixMs),
      isDone: false,
      slots: shards.filter(shard => one.shards.includes(shard.id)),
      text: `${one.kind} of ${listed(one.shards)} proposed`,
    })),
  ];
}

/** @param {Proposal} proposal
 * @param {number} nowMs
 * @returns {unknown[]} */
function proposalRow({ kind, shards, reason, startUnixMs, needsApproval, command }, nowMs) {
  return [
    `${kind} of ${listed(shards)}`,
    needsApproval ? element('span', { class: 'warning' }, 'waits for approval') : 'proposed',
    startUnixMs <= nowMs ? 'now' : `in ${span(startUnixMs - nowMs)}`, null, null,
    element('span', {}, reason, ...(needsApproval ? [' To start it, run ', element('code', {}, command), '.'] : [])),
  ];
}

/** @param {Reshard} one
 * @param {number} nowMs
 * @returns {unknown[]} */
function reshardRow(one, nowMs) {
  const color = { Done: 'ok', Failed: 'problem' }[one.stage] ?? 'warning';
  return [
    nameOf(one), element('span', { class: color }, words(one.stage)), moment(one.startedUnixMs),
    span(Math.max(0, (one.endedUnixMs ?? nowMs) - one.startedUnixMs)), bytes(one.bytes), one.error ?? one.reason,
  ];
}

/** @param {Reshard} reshard */
function nameOf({ kind, parents, children }) {
  return `${kind} of ${listed(parents.map(one => one.id))} into ${listed(children.map(one => one.id))}`;
}

/** @param {number[]} ids */
function listed(ids) {
  return ids.length === 1 ? `shard ${ids[0]}` : `shards ${ids.slice(0, -1).join(', ')} and ${ids.at(-1)}`;
}
