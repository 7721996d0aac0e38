import { show } from './elements.js';
import { graphsPart } from './graphs.js';
import { listParts } from './lists.js';
import { detailParts, freshnessText, nodesPart, ringPart, summary, warningsPart } from './parts.js';
import { loadSections, pluginParts } from './plugins.js';
import { ringsPart } from './rings.js';
import { historyPart } from './timeline.js';
import { plain } from './words.js';

/** Delay between polls; longer while the node does not respond. */
const PAUSE_MS = 1000;
const PAUSE_AFTER_FAILURE_MS = 3000;
const TIMEOUT_MS = 8000;
/** Delay from the last keystroke to the search. */
const TYPING_MS = 200;
const TOKEN = 'chorale-token';

const at = (id) => document.getElementById(id);
const main = document.querySelector('main');
let snapshot;
let found = { search: '', lists: [] };
let typing;
let token = sessionStorage.getItem(TOKEN) ?? '';

function ask(path, options = {}) {
  const headers = token === '' ? {} : { authorization: `Bearer ${token}` };
  return fetch(path, { ...options, headers, cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) });
}

/** Polls once. Resolves to the delay until the next poll, or undefined if the user must enter a token first. */
async function poll() {
  try {
    const answer = await ask('cluster.json');
    if (answer.status === 401) return askForToken();
    if (answer.status === 403) {
      document.body.classList.add('stale');
      show(at('freshness'), `refused: ${await answer.text()}`);
      return PAUSE_AFTER_FAILURE_MS;
    }
    if (!answer.ok) throw new Error((await answer.text()).trimEnd());
    snapshot = await answer.json();
  } catch (error) {
    document.body.classList.add('stale');
    show(
      at('freshness'),
      snapshot === undefined ? `no response: ${error.message}; retrying` : freshnessText(snapshot, true),
    );
    return PAUSE_AFTER_FAILURE_MS;
  }
  try {
    await Promise.all([loadSections(snapshot), search()]);
    draw();
  } catch (error) {
    // A bug in one section must not stop the polling.
    reportError(error);
  }
  return PAUSE_MS;
}

/** Fetches the lists for the text in the search field. On failure the previous ones stay. */
async function search() {
  const text = at('search').value;
  try {
    const answer = await ask(`lists.json?${new URLSearchParams({ search: text })}`);
    if (!answer.ok) throw new Error((await answer.text()).trimEnd());
    const { lists } = await answer.json();
    if (text === at('search').value) found = { search: text, lists };
    show(at('search-state'));
  } catch (error) {
    show(at('search-state'), `not up to date: ${error.message}`);
  }
}

function draw() {
  const { clusterName } = snapshot.overview;
  document.title = `${clusterName} – Chorale`;
  document.body.classList.remove('stale');
  at('entrance').hidden = true;
  main.hidden = false;
  show(at('cluster'), clusterName);
  show(at('summary'), ...summary(snapshot));
  show(at('freshness'), freshnessText(snapshot, false));
  show(at('warnings'), ...warningsPart(snapshot));
  show(at('rings'), ...ringsPart(snapshot));
  show(at('nodes'), ...nodesPart(snapshot));
  show(at('ring'), ...ringPart(snapshot));
  show(at('history'), ...historyPart(snapshot));
  show(at('graphs'), ...graphsPart(snapshot));
  show(at('lists'), ...listParts(snapshot, found));
  show(at('details'), ...detailParts(snapshot));
  show(at('plugins'), ...pluginParts(snapshot, token !== ''));
}

function askForToken() {
  main.hidden = true;
  at('entrance').hidden = false;
  show(at('refusal'), token === '' ? '' : 'The token is not valid for this node.');
  show(at('freshness'), 'this node requires a token');
  at('token').focus();
  return undefined;
}

async function run() {
  for (;;) {
    const pauseMs = await poll();
    if (pauseMs === undefined) return;
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    // Do not poll while the page is hidden.
    if (document.hidden)
      await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
  }
}

at('entrance').addEventListener('submit', (event) => {
  event.preventDefault();
  token = at('token').value.trim();
  sessionStorage.setItem(TOKEN, token);
  void run();
});

at('search').addEventListener('input', () => {
  clearTimeout(typing);
  typing = setTimeout(() => search().then(() => show(at('lists'), ...listParts(snapshot, found))), TYPING_MS);
});

at('plugins').addEventListener('click', async ({ target }) => {
  const { operation, name } = target.dataset;
  if (operation === undefined || !confirm(`${plain(operation)} ${name}?`)) return;
  try {
    const { service } = target.closest('[data-service]').dataset;
    const answer = await ask(service, { method: 'POST', body: JSON.stringify({ ...target.dataset }) });
    show(at('outcome'), (await answer.text()).trimEnd());
  } catch (error) {
    show(at('outcome'), `${plain(operation)} ${name}: ${error.message}`);
  }
});

void run();
