// Asks once before something is done, does it, and shows what came of it.

import { element } from './elements.js';

/** @param title What is asked. @param says What will happen, a paragraph each. @param fields To fill in, if any.
 * @param deed The word on the button. @param run Does it; resolves to what to say then. */
export function ask({ title, says, fields = [], deed, run }) {
  const answer = element('p', { role: 'status' });
  const inputs = element('fieldset', {}, ...fields);
  // Where there is nothing to fill in, a key that is held down must not answer.
  const cancel = element('button', { type: 'button', autofocus: fields.length > 0 ? null : '' }, 'Cancel');
  const go = element('button', { class: 'main' }, deed);
  const form = element('form', {}, ...paragraphs(says), inputs, answer, element('p', { class: 'buttons' }, go, cancel));
  const tell = (text, kind) => {
    answer.className = kind;
    answer.textContent = text;
  };
  form.addEventListener('submit', async event => {
    event.preventDefault();
    inputs.disabled = go.disabled = cancel.disabled = true;
    tell('Working …', 'note');
    try {
      tell(await run(), 'ok');
      go.remove();
      cancel.textContent = 'Close';
    } catch (problem) {
      tell(`Failed: ${problem.message}`, 'problem');
      inputs.disabled = go.disabled = false;
    }
    cancel.disabled = false;
    cancel.focus();
  });
  open(title, form, cancel);
}

/** Says why nothing can be asked. */
export function refuse(reason) {
  const close = element('button', { type: 'button' }, 'Close');
  const content = element('div', {}, ...paragraphs([reason]), element('p', { class: 'buttons' }, close));
  open('Not possible now', content, close);
}

/** A field under its name. */
export const labelled = (name, field) => element('label', {}, name, field);

const paragraphs = texts => texts.filter(text => text).map(text => element('p', {}, text));

function open(title, content, close) {
  // A second click on the button that asks.
  if (document.querySelector('dialog[open]')) return;
  const heading = element('h2', { id: 'question' }, title);
  const dialog = element('dialog', { 'aria-labelledby': heading.id }, heading, content);
  close.addEventListener('click', () => dialog.close());
  // What is under way ends with words that somebody should read.
  dialog.addEventListener('cancel', event => close.disabled && event.preventDefault());
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}
