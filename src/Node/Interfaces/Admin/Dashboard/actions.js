// What an operator may do from this page. Each action asks first.

import { change, read } from './api.js';
import { element } from './elements.js';
import { moment, move, words } from './format.js';
import { askMigration, holds } from './migration.js';
import { ask, labelled, refuse } from './question.js';
import { may } from './session.js';

/** As the API has it: an hour unless told otherwise, a week at most. */
const [VETO_MINUTES, VETO_MINUTES_MAX] = [60, 7 * 24 * 60];
const VETO_REASON_MAX = 200;

const ACTIONS = {
  drain: askDrain, undrain: askUndrain, migrate: askMigration, cancel: askCancel, approve: askApproval, veto: askVeto,
};

/** Those on the page. Load that jitters takes one off the list for a moment; it can be decided about all the same. */
let recommendations = [];

export const remember = rows => recommendations = rows;

const isOperator = () => may('operate');

/** The columns of a table with one for buttons, which nobody else sees. */
export const withActions = columns => (isOperator() ? [...columns, ['Actions', 'actions']] : columns);

/** A button that asks for an action; null for those who may do nothing. @param of What it is done to, as the API names
 * it. @param name And as people do, for a screen reader. */
export function actionButton(action, text, of = '', name = of) {
  if (!isOperator()) return null;
  const attributes = { type: 'button', 'data-action': action, 'data-of': of, 'aria-label': `${text} ${name}`.trim() };
  return element('button', attributes, text);
}

document.addEventListener('click', event => {
  const { action, of } = event.target.dataset;
  if (action) ACTIONS[action](of).catch(problem => refuse(problem.message));
});

async function askDrain(name) {
  const [nodes, shards] = await Promise.all([read('nodes'), read('shards')]);
  const held = shards.filter(shard => holds(shard, name));
  const others = nodes.filter(node => node.state === 'active' && node.name !== name);
  const stuck = held.filter(shard => others.every(node => holds(shard, node.name))).length;
  ask({
    title: `Drain ${name}?`,
    says: [
      `Its ${held.length} replicas move to other nodes, and it receives no new ones. Clients are not interrupted.`,
      stuck > 0 && `${stuck} of them cannot move for now, because every other active node already holds the shard.`,
    ],
    deed: 'Drain',
    run: async () => nodeNow(await change('POST', `nodes/${encodeURIComponent(name)}/drain`)),
  });
}

async function askUndrain(name) {
  ask({
    title: `End the drain of ${name}?`,
    says: [`Shards that have left ${name} stay where they are. The balancer may move shards to it again.`],
    deed: 'End drain',
    run: async () => nodeNow(await change('DELETE', `nodes/${encodeURIComponent(name)}/drain`)),
  });
}

async function askCancel(id) {
  const one = await read(`migrations/${id}`);
  ask({
    title: `Cancel move ${id}?`,
    says: [`This cancels the move of ${move(one)}. Data already copied to ${one.to} is deleted.`],
    deed: 'Cancel the move',
    run: async () => {
      const { stage } = await change('POST', `migrations/${id}/cancel`);
      return `Move ${id} is being canceled; its stage is ${words(stage)}.`;
    },
  });
}

async function askApproval(id) {
  const row = recommendations.find(one => `${one.id}` === id);
  ask({
    title: `Approve recommendation ${id}?`,
    says: [`This moves ${move(row)}${otherHalf(row)}, at its scheduled time.`, row.reason],
    deed: 'Approve',
    run: async () => {
      const now = await change('POST', `recommendations/${id}/approve`);
      return `It is ${now.state}${now.state === 'approved' ? ` until ${moment(now.approvedUntilUnixMs)}` : ''}.`;
    },
  });
}

async function askVeto(id) {
  const row = recommendations.find(one => `${one.id}` === id);
  const minutes = element(
    'input', { type: 'number', min: 1, max: VETO_MINUTES_MAX, value: VETO_MINUTES, required: '' });
  const reason = element('input', { maxlength: VETO_REASON_MAX, autocomplete: 'off' });
  ask({
    title: `Veto recommendation ${id}?`,
    says: [`It would move ${move(row)}${otherHalf(row)}. The shard stays in place for the time that you enter.`],
    fields: [labelled('For how many minutes?', minutes), labelled('Reason (shown to other operators)', reason)],
    deed: 'Veto',
    run: async () => {
      const why = reason.value.trim();
      const now = await change('POST', `recommendations/${id}/veto`, {
        minutes: minutes.valueAsNumber, ...(why && { reason: why }),
      });
      return `Shard ${now.shard} stays until ${moment(now.vetoedUntilUnixMs)}.`;
    },
  });
}

/** Both halves of a swap are approved and vetoed together. */
function otherHalf({ swappedFor, from, to }) {
  return swappedFor == null ? '' : `, and in return leadership of shard ${swappedFor}, ${to} to ${from}`;
}

function nodeNow({ name, state, shardsLed, replicasHeld }) {
  return `${name} is ${state}: it leads ${shardsLed} shards and holds ${replicasHeld} replicas.`;
}
