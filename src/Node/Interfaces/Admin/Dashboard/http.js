// Requests to the node that served this page.

const DEADLINE_MS = 5000;

/** Sends one request and reads the answer; null where it has no body. Throws an Error whose message says what the node,
 * or the network, had to say; `status` is that of the answer, if there was one. */
export async function send(method, path, { body, token, deadlineMs = DEADLINE_MS } = {}) {
  const headers = {};
  if (body !== undefined) headers['Content-Type'] = 'application/json';
  if (token) headers['X-CSRF-Token'] = token;
  const signal = AbortSignal.timeout(deadlineMs);
  let answer, said;
  try {
    answer = await fetch(`/api/v1/${path}`, { method, headers, body: JSON.stringify(body), signal });
    said = await answer.text();
  } catch {
    throw new Error(signal.aborted ? `no answer within ${deadlineMs / 1000} s` : 'no connection');
  }
  const isJson = /\bjson\b/.test(answer.headers.get('Content-Type'));
  const content = isJson && said ? JSON.parse(said) : null;
  if (answer.ok) return content;
  const message = content?.detail ?? content?.title ?? `status ${answer.status}`;
  throw Object.assign(new Error(message), { status: answer.status });
}
