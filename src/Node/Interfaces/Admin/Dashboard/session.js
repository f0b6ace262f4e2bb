// Who uses this page, and what they may do.

import { send } from './http.js';
import { element, show } from './elements.js';

const UNAUTHORIZED = 401;

const dialog = document.getElementById('login');
const form = dialog.querySelector('form');
const answer = document.getElementById('login-answer');

let session = { user: null, roles: [], csrf: null, needsLogin: true };
let renewal = null;
let loggedIn = () => {};

export const may = role => session.roles.includes(role);

/** Asks the node who this is, and the user to log in where nobody is. Whoever needs it meanwhile waits for the same. */
export function renew() {
  renewal ??= identify().finally(() => renewal = null);
  return renewal;
}

/** Does what needs a session. Where that is over, it is done once somebody has logged in again. */
export async function inSession(task) {
  try {
    return await task();
  } catch (problem) {
    if (problem.status !== UNAUTHORIZED) throw problem;
  }
  await renew();
  return task();
}

async function identify() {
  session = await send('GET', 'session');
  if (session.needsLogin) await new Promise(done => {
    loggedIn = done;
    dialog.showModal();
  });
  showUser();
  return session;
}

/** A node may let everybody look, and some do more. */
function showUser() {
  const button = (action, text) => element('button', { type: 'button', 'data-session': action }, text);
  if (session.csrf) show('user', session.user, ' ', button('end', 'Log out'));
  else if (!may('operate')) show('user', button('begin', 'Log in'));
  else show('user');
}

async function logIn() {
  const [user, password] = [form.elements.user.value, form.elements.password.value];
  answer.textContent = '';
  try {
    session = await send('POST', 'session', { body: { user, password } });
  } catch (problem) {
    answer.textContent = problem.message;
    form.elements.password.select();
    return;
  }
  answer.textContent = '';
  form.reset();
  loggedIn();
  dialog.close();
}

/** What the page shows is no longer for whoever sits here. */
async function logOut() {
  try {
    await send('DELETE', 'session', { token: session.csrf });
    location.reload();
  } catch (problem) {
    show('user', element('span', { class: 'problem' }, `Still logged in: ${problem.message}`));
  }
}

form.addEventListener('submit', event => {
  event.preventDefault();
  logIn();
});
// A browser may close it whatever the page says.
dialog.addEventListener('close', () => session.needsLogin && dialog.showModal());
document.getElementById('user').addEventListener('click', event => {
  const { session: action } = event.target.dataset;
  if (action === 'begin') dialog.showModal();
  if (action === 'end') logOut();
});
