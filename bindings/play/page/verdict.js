/* The verdict, or the challenge. */
'use strict';

const stopped = () => state.run.bad && state.s >= state.run.end - 1e-6;

function drawVerdict() {
  const {run, challenge} = state;
  const mistake = mistakeOf(run.setup);
  const violated = run.violatedAt(timeShown());
  const {stuck, why} = standingShown().network;
  const explained = stopped() ? run.bad : state.visited;
  const attempt = challenge && attemptShown();
  const outcome = outcomeShown();
  if (state.word === state.refusal?.text && state.refusal.situation !== standingShown().situation) state.word = '';
  const raised = standingShown().nodes.flatMap((node, id) => (node.raised ? `n${id} is down: ${node.raised}` : []));
  const found = [raised, explained, stopped(), outcome, stuck, why, violated];
  const now = [found, steers && run.messages.length > 0, challenge?.name, attempt, state.hint, state.word, run.setup];
  if (!changed($('says'), [now, run.touches.length > 0, explained && run.number])) return;
  const doubts = mistake || stuck || outcome?.ok === false || outcome?.caveats?.length;
  $('verdict').className = explained || violated.length || raised.length ? 'bad' : doubts ? 'hunt' : '';
  const lines = challenge ? saysChallenge(challenge, attempt) : [];
  const hunts = !steers && isHunt(run.setup);
  const isPlain = !(explained || violated.length || raised.length || stuck || challenge || hunts);
  if (explained) lines.push(...saysViolation(explained, mistake));
  else if (violated.length) lines.push(saysViolated(violated));
  else if (raised.length) lines.push(html('p', {class: 'verdict'}, html('b', {}, '✗ a handler raised an error')));
  else if (stuck) lines.push(html('p', {class: 'verdict'}, html('b', {}, `safe, but ${stuck}: `), why));
  else if (isPlain) lines.push(...saysOk(run, outcome));
  else if (!challenge) lines.push(saysHunt(mistake));
  if (mistake && !explained && (challenge || !hunts)) lines.push(html('p', {}, html('small', {}, `The mistake: ${mistake.mistake}.`)));
  lines.push(...saysCaveats(outcome, isPlain));
  lines.push(...raised.map(text => html('p', {class: 'raised'}, text)));
  if (state.word) lines.push(html('p', {class: 'word'}, state.word));
  keepingFocus(() => refill($('says'), lines));
}
/* The outcome of check() for a user's cluster, which is known only at a pause; else undefined. The page's own run has
 * the caveats that need no check. */
function outcomeShown() {
  if (steers && !steering.live) return state.playing ? undefined : steering.pending?.outcome;
  if (faceOf(state.run.setup).unchecked) return {ok: false, headline: 'unknown: no property is checked'};
  return standingShown().network.outcome ?? {ok: true, headline: 'ok'};
}
/* headed: the headline is shown, which has the first line of each. Two kinds need no more: a blocked
 * transaction has words of its own, and a run has nothing to check before the first click. */
function saysCaveats(outcome, headed) {
  const isSaid = kind => (kind === 'blocked' ? standingShown().network.stuck : kind === 'nothing-checked');
  const caveats = (outcome?.caveats ?? []).filter(({kind}) => !isSaid(kind));
  const texts = caveats.map(({text}) => text.split(/\n */).slice(headed ? 1 : 0).join(': ')).filter(Boolean);
  return texts.map(text => html('p', {class: 'caveat'}, html('small', {}, text)));
}
function saysViolated(violated) {
  const words = violated.map(({name, t}) => `${name} was violated at ${clockOf(t)} ms`);
  return html('p', {class: 'verdict'}, html('b', {}, `✗ ${words.join('; ')}`));
}
function saysViolation(violation, mistake) {
  const {name, why, rule, against, event} = violation;
  const mark = (number, point) =>
    point &&
    html(
      'button',
      {
        class: 'mark',
        title: point.says,
        'aria-label': `event ${number}: ${point.says}`,
        onclick: () => goToEvent(point, violation),
      },
      number,
    );
  return [
    html('p', {class: 'verdict'}, html('b', {}, `✗ ${name} is violated: `), why),
    html(
      'p',
      {class: 'jumps'},
      mark('1', against),
      mark('2', event),
      html('small', {}, `The rule: ${rule}.`),
      mistake && !steers && html('button', {class: 'strong', onclick: () => again({bug: ''})}, 'the same without the mistake'),
      stopped() && html('button', {onclick: goOn}, 'go on'),
    ),
  ];
}
function saysChallenge({title, lesson, hint}, {solved, later, miss, halt}) {
  if (solved) return [html('p', {class: 'verdict solved'}, html('b', {}, '✓ Solved. '), lesson)];
  const ask = () => {
    state.hint = true;
    drawVerdict();
  };
  const button = !state.hint && html('button', {id: 'hint', onclick: ask}, 'hint');
  const task = html('p', {class: 'verdict'}, html('b', {}, 'Challenge: '), `${title}. `, button);
  const why = miss && html('p', {class: 'miss'}, html('b', {}, 'Not solved: '), miss);
  const waits =
    halt && html('p', {class: 'halt'}, html('b', {}, 'The run waits for you: '), `${halt}. Act now, and then press “play”.`);
  const done = later && html('p', {class: 'solved'}, `This run solves it at ${later} ms.`);
  return [task, done || waits || why, state.hint && html('p', {class: 'hint'}, `Hint: ${hint}`)].filter(Boolean);
}
function saysHunt({mistake, property}) {
  const rule = state.rules[property];
  return html(
    'p',
    {class: 'verdict'},
    html('b', {}, 'Hunt: '),
    `${mistake}. Make it break ${property}${rule ? `: “${rule}”` : ''}.`,
    property === 'linearizability' && ' Clients read and write: c.',
  );
}
function saysOk({setup, touches, messages, opening}, outcome) {
  const waits = !touches.length && !hasClients(setup) && !(steers && (messages.length || opening));
  const label = LABELS[takenBy(setup)];
  const next = waits && label !== undefined && html('em', {}, ` The nodes wait for you: press “${label}”.`);
  const sign = outcome && html('b', {}, outcome.ok ? `✓ ${outcome.headline} ` : outcome.headline);
  const holds = outcome?.ok !== false && !outcome?.caveats?.length && 'no property is violated so far';
  const verdict = html('p', {class: 'verdict'}, sign, holds, next && '.', next);
  return state.word || outcome?.caveats?.length ? [verdict] : [verdict, html('p', {class: 'story'}, html('small', {}, faceOf(setup).story))];
}
