/* The page header: the run's setup and the verdict. */
'use strict';

const TAKES = {
  '2pc': 'transact',
  '3pc': 'transact',
  bully: 'elect',
  ring: 'elect',
  timestamp: 'elect',
}; /* other protocols take proposals */
const LABELS = {transact: 'begin a transaction', elect: 'start an election', propose: 'propose'};
const takenBy = protocol => TAKES[protocol] || 'propose';

const mistakesOf = protocol => state.protocols.find(one => one.name === protocol)?.bugs.filter(bug => !bug.shards) || [];
/* Lease bugs need a lease to be configured. */
const needs = bug => (/^cache-/.test(bug) ? {cache_lease: '500ms'} : /lease/.test(bug) ? {lease: '150ms'} : {});
const changes = ({options}) => +options.spares; /* whether nodes may join and leave */

function drawSetup() {
  const {protocol, options} = state.run.setup;
  const mistakes = mistakesOf(protocol);
  const choices = state.protocols.filter(one => one.name !== 'null').map(({name}) => html('option', {value: name}, name));
  $('protocol').replaceChildren(...choices);
  $('protocol').value = protocol;
  $('count').value = options.nodes;
  $('seed').value = options.seed;
  const none = html('option', {value: ''}, mistakes.length ? 'without a mistake' : 'no mistakes to switch on');
  $('bug').replaceChildren(none, ...mistakes.map(({name}) => html('option', {value: name}, `with the mistake ${name}`)));
  $('bug').value = options.bug;
  $('bug').disabled = !mistakes.length;
  $('challenge').replaceChildren(
    html('option', {value: ''}, 'challenges'),
    ...CHALLENGES.map(({name, title}) => html('option', {value: name}, title)),
  );
  $('value').hidden = takenBy(protocol) !== 'propose';
  $('add').hidden = !changes(state.run.setup);
  $('propose').textContent = LABELS[takenBy(protocol)];
}

/* The violation that stopped the run. */
function violationOf({bad}) {
  const violated = bad.report.properties.filter(one => one.verdict === 'violated');
  return violated.find(one => one.event === bad.event) || violated[0];
}
const stopped = () => state.run.bad && state.s >= state.run.end - 1e-6;

function drawVerdict() {
  const {run} = state;
  const {protocol, options} = run.setup;
  const mistake = mistakesOf(protocol).find(one => one.name === options.bug);
  $('verdict').className = [stopped() ? 'bad' : mistake ? 'hunt' : '', state.challenge && 'challenge']
    .filter(Boolean)
    .join(' ');
  const lines = state.challenge ? [saysChallenge(state.challenge, run.solved)] : [];
  if (stopped()) lines.push(...saysViolation(violationOf(run), mistake));
  else if (!state.challenge) lines.push(...(mistake ? [saysHunt(mistake)] : saysOk()));
  else if (mistake) lines.push(html('p', {}, html('small', {}, `The mistake: ${mistake.mistake}.`)));
  if (state.word) lines.push(html('p', {class: 'word'}, state.word));
  $('says').replaceChildren(...lines);
}
function saysViolation(property, mistake) {
  const {text = '', against, event} = property.explained || {};
  const why = text.split('\n')[0].replace(/^.*is violated: /, '') || property.text;
  const mark = (number, point) =>
    point &&
    html(
      'button',
      {
        class: 'mark',
        title: point.says,
        'aria-label': `event ${number}: ${point.says}`,
        onclick: () => goToEvent(point),
      },
      number,
    );
  return [
    html('p', {class: 'verdict'}, html('b', {}, `✗ ${property.name} is violated: `), why),
    html(
      'p',
      {class: 'jumps'},
      mark('1', against),
      mark('2', event),
      html('small', {}, `The rule: ${property.says}.`),
      mistake && html('button', {class: 'strong', onclick: () => again({bug: ''})}, 'the same without the mistake'),
      html('button', {onclick: goOn}, 'go on'),
    ),
  ];
}
function saysChallenge({title, lesson}, solved) {
  return solved
    ? html('p', {class: 'verdict solved'}, html('b', {}, '✓ Solved. '), lesson)
    : html('p', {class: 'verdict'}, html('b', {}, 'Challenge: '), `${title}.`);
}
function saysHunt({mistake, property}) {
  const rule = state.properties.find(one => one.name === property);
  return html(
    'p',
    {class: 'verdict'},
    html('b', {}, 'Hunt: '),
    `${mistake}. Make it break ${property}${rule ? `: “${rule.says}”` : ''}.`,
    property === 'linearizability' && ' Clients read and write: c.',
  );
}
function saysOk() {
  const verdict = html('p', {class: 'verdict'}, html('b', {}, '✓ ok '), 'no property is violated so far');
  const asks = STORES.includes(state.run.setup.protocol) ? ', c a client' : '';
  const help = `Click what you see; drag from node to node. Keys: ${numbers()} a node, m a message${asks}, space, ← →`;
  return [verdict, ...(state.word ? [] : [html('p', {}, html('small', {}, help))])];
}
