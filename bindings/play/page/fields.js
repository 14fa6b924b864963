/* The fields of custom or live nodes: a row for each field, and a column for each node. */
'use strict';

const ownFields = node => node?.replicas[0]?.own || [];
/* The fields that the step shown has changed, each with its value before. */
const changesOf = node => (node?.up && node.changed?.t === standingShown().t ? node.changed.fields : new Map());

function drawFields() {
  const {members} = state.run;
  const {nodes} = standingShown();
  const names = [...new Set(members.flatMap(id => ownFields(nodes[id]).map(([name]) => name)))];
  const columns = members.map(id => ({values: new Map(ownFields(nodes[id])), before: changesOf(nodes[id]), down: nodes[id]?.up === false}));
  $('table').hidden = false;
  if (changed($('table'), [members, names])) {
    const head = html('tr', {}, html('td'), members.map(id => html('th', {scope: 'col'}, nameOf(id))));
    const rows = names.map(name => html('tr', {}, html('th', {scope: 'row', title: name}, name), members.map(() => html('td'))));
    $('table').replaceChildren(html('table', {class: 'own', 'aria-label': 'the fields of the nodes'}, head, rows));
    $('table').firstChild.style.minWidth = `${110 + 70 * members.length}px`;
  }
  columns.forEach(({down}, column) => $('table').firstChild.rows[0].cells[column + 1].classList.toggle('down', down));
  names.forEach((name, row) =>
    columns.forEach(({values, before, down}, column) => {
      const cell = $('table').firstChild.rows[row + 1].cells[column + 1];
      const value = values.get(name) ?? '';
      if (!changed(cell, [value, before.get(name), down])) return;
      cell.className = before.has(name) ? 'changed' : down ? 'down' : '';
      cell.title = before.has(name) ? `${value}\nbefore: ${before.get(name)}` : value;
      cell.replaceChildren(html('bdi', {}, value));
    }),
  );
}
