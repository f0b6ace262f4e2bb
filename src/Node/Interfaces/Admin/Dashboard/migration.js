// Asks which shard to move, from where and to where.

import { change, read } from './api.js';
import { element } from './elements.js';
import { bytes, move } from './format.js';
import { ask, labelled } from './question.js';

export const holds = (shard, node) => shard.replicas.some(replica => replica.node === node);

/** @param first The shard that is chosen at first; empty: none is. */
export async function askMigration(first) {
  const [nodes, shards] = await Promise.all([read('nodes'), read('shards')]);
  const [shard, from, to] = [element('select'), element('select'), element('select', { required: '' })];
  const says = element('p', { role: 'status', class: 'note' });
  const chosen = () => shards.find(one => `${one.id}` === shard.value);
  const offerSources = () => {
    const { leader, replicas } = chosen();
    const others = replicas.map(replica => replica.node).filter(node => node !== leader);
    offer(from, leader ? [leader, ...others] : others, node => (node === leader ? `${node}, its leader` : node));
  };
  const offerTargets = () => {
    offer(to, targets(chosen(), from.value, nodes).map(node => node.name));
    says.textContent = consequence(chosen(), from.value, to.value);
  };
  offer(shard, shards.map(one => one.id));
  if (first) shard.value = first;
  offerSources();
  offerTargets();
  shard.addEventListener('change', () => { offerSources(); offerTargets(); });
  from.addEventListener('change', offerTargets);
  to.addEventListener('change', () => says.textContent = consequence(chosen(), from.value, to.value));
  ask({
    title: 'Move a shard',
    says: [],
    fields: [labelled('Shard', shard), labelled('From', from), labelled('To', to), says],
    deed: 'Move',
    run: async () => {
      const begun = await change('POST', 'migrations', { shard: Number(shard.value), from: from.value, to: to.value });
      return `Move ${begun.id} has started: ${move(begun)}. Its progress is on the page of the shard.`;
    },
  });
}

function offer(select, values, name = value => value) {
  const before = select.value;
  select.replaceChildren(...values.map(value => element('option', { value }, `${name(value)}`)));
  if (values.includes(before)) select.value = before;
}

/** Who may take it: only the leader can hand over to a node that holds a copy. */
function targets(shard, from, nodes) {
  return nodes.filter(node => node.state === 'active' && node.name !== from && node.name !== shard.leader
    && (from === shard.leader || !holds(shard, node.name)));
}

function consequence(shard, from, to) {
  if (!to) return `No active node can take it from ${from}: each one already holds a replica.`;
  if (holds(shard, to)) return `${to} already holds a replica and becomes the leader; nothing is copied.`;
  const size = shard.demand ? ` (${bytes(shard.demand.sizeBytes)})` : '';
  return `The shard${size} is copied to ${to}, then the replica on ${from} is deleted. Clients are not interrupted.`;
}
