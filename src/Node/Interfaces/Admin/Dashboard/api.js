// The admin API, for whoever is logged in.

import { send } from './http.js';
import { inSession, renew } from './session.js';

/** The cluster must agree on a change. */
const CHANGE_DEADLINE_MS = 15000;
const NOT_NOW = 503;

export const read = path => inSession(() => send('GET', path));

/** The same; null where the cluster cannot tell yet, as before the first decision of a controller. */
export async function readIfKnown(path) {
  try {
    return await read(path);
  } catch (problem) {
    if (problem.status === NOT_NOW) return null;
    throw problem;
  }
}

/** Reads a resource, or returns null if the node responds with the given status.
 * @param {string} path
 * @param {number} status
 * @returns {Promise<any>} */
export function readOr(path, status) {
  return read(path).catch((/** @type {{ status?: number }} */ problem) => {
    if (problem.status === status) return null;
    throw problem;
  });
}

/** Changes something; resolves to what it is now. */
export async function change(method, path, body) {
  // Another page of this browser may have logged in since: then the token is another one.
  const { csrf } = await renew();
  return send(method, path, { body, token: csrf, deadlineMs: CHANGE_DEADLINE_MS });
}
