/* The stage: where nodes and clients stand. */
'use strict';

const CROWD = 10; /* from this count on, nodes are smaller */
const NARROW = 520; /* pixels */
/* places: positions of nodes and clients by id, each with the sides for its label, the best first, and the `inner`
 * sides as a last resort. dots: the messages' elements. taken: the boxes of nodes and labels. */
const stage = {width: 0, height: 0, places: {}, dots: new Map(), taken: [], near: null, moved: 0};

function layOutStage() {
  forgetLooks();
  const {width, height} = $('stage').getBoundingClientRect();
  const {members, setup} = state.run;
  const nodes = members.length;
  const narrow = width < NARROW;
  const crowd = nodes >= CROWD;
  const radius = narrow ? (crowd ? 13 : nodes > 6 ? 18 : 22) : crowd ? 19 : 29;
  Object.assign(stage, {width, height, places: {}, nodes, narrow, crowd, radius, font: narrow ? 12 : 14, links: ''});
  $('stage').classList.toggle('crowd', crowd);
  $('stage').style.setProperty('--radius', `${radius}px`);
  $('stage').style.setProperty('--font', `${stage.font}px`);
  for (const layer of [$('wires'), $('messages')]) layer.setAttribute('viewBox', `0 0 ${width} ${height}`);
  if (hasClients(setup)) {
    stage.places[CLIENTS[0]] = {x: 22, y: 18, sides: ['hangs right']};
    stage.places[CLIENTS[1]] = {x: width - 22, y: 18, sides: ['hangs left']};
  }
  if (faceOf(setup).row && nodes <= (narrow ? 7 : CROWD - 1)) layOutRow(members);
  else layOutOval(members);
}

/* Nodes that supervise the others stand above the row. */
function layOutRow(members) {
  const {width, height, places, narrow} = stage;
  const apart = members.filter(id => state.run.standing.nodes[id]?.replicas[0]?.apart || id === members.at(-1));
  const row = members.filter(id => !apart.includes(id));
  const edge = narrow ? 42 : 80;
  const spread = (list, i) => edge + (width - 2 * edge) * (list.length > 1 ? i / (list.length - 1) : 0.5);
  apart.forEach((id, i) => (places[id] = {x: spread(apart, i), y: height * 0.24, sides: ['above', 'right', 'left']}));
  row.forEach((id, i) => (places[id] = {x: spread(row, i), y: height * 0.66, sides: ['below', 'above'], inRow: i + 1}));
}
/* Whether the straight way between two nodes would cross others. */
const passesNodes = (a, b) => Math.abs(stage.places[a].inRow - stage.places[b].inRow) > 1;

/* Clockwise from the top, at equal distances. The labels are outside, where there is room. */
function layOutOval(members) {
  const {width, height, narrow, crowd, radius, font} = stage;
  const STEPS = 720;
  const margin = radius * 1.25 + 4 + (crowd ? 2 : 3) * (font + 3);
  const high = Math.max(radius, height / 2 - margin);
  const wide = Math.min(width / 2 - (narrow ? radius + 30 : crowd ? 100 : 170), high * (crowd ? 2 : 1.4));
  const points = Array.from({length: STEPS + 1}, (_, i) => {
    const turn = (i / STEPS) * 2 * Math.PI;
    return {right: Math.sin(turn), down: -Math.cos(turn)};
  });
  const way = [0];
  for (let i = 1; i <= STEPS; i++)
    way.push(
      way[i - 1] + Math.hypot(wide * (points[i].right - points[i - 1].right), high * (points[i].down - points[i - 1].down)),
    );
  const chosen = members.map((_, i) => points[firstOf(way, far => far >= (way[STEPS] * i) / members.length)]);
  const lowest = Math.max(...chosen.map(({down}) => down));
  chosen.forEach(({right, down}, i) => {
    const [outside, inside] = right < 0 ? ['left', 'right'] : ['right', 'left'];
    const [away, towards] = down < -0.75 || (narrow && down < 0) ? ['above', 'below'] : ['below', 'above'];
    stage.places[members[i]] = {
      x: width / 2 + wide * right,
      y: height / 2 + (members.length > 1 ? high * ((2 * (down + 1)) / (lowest + 1) - 1) : 0),
      sides: Math.abs(down) > 0.75 || down === lowest ? [away, outside] : [outside, away],
      inner: [inside, towards],
    };
  });
}

function clearStage() {
  $('nodes').replaceChildren();
  clearMessages();
}
