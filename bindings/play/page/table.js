/* The table of what the nodes hold: a row for each node, and a column for each index of the log, each transaction or
 * each key. Each shard has its own table. */
'use strict';

function drawTable() {
  const {setup, members} = state.run;
  const {nodes} = standingShown();
  const title = faceOf(setup).table;
  const shards = new Map();
  for (const id of members.filter(one => nodes[one] && title)) {
    const {up, replicas, life} = nodes[id];
    const wiped = !replicas.length && !isSharded(setup) ? [{shard: 0, cells: [], commit: -1}] : [];
    for (const {shard, cells, commit, leads, apart} of [...replicas, ...wiped]) {
      if (!shards.has(shard)) shards.set(shard, []);
      if (!apart) shards.get(shard).push({id, up, leads: up && leads && life === 'leads', cells, commit});
    }
  }
  const tables = [...shards].sort(([a], [b]) => a - b);
  $('table').hidden = !title;
  const {width} = sizeOf('time');
  if (!changed($('table'), [tables, title, width])) return;
  $('table').replaceChildren(
    ...tables.map(([shard, rows]) => tableOf(shard ? `${title} of shard ${shard}` : title, rows, width)),
  );
}

/* The last columns that fit. Numbered columns go on beyond the last entry, so that they keep their places. */
function columnsOf(rows, width) {
  const cells = rows.flatMap(row => row.cells);
  const named = new Map(cells.map(cell => [cell.order, cell.column]));
  const numbered = takenBy(state.run.setup) === 'propose' || isSharded(state.run.setup);
  const wanted = numbered ? 57 : Math.max(100, ...cells.map(cell => widthOf(cell.text, false, 13) + 16));
  const count = Math.max(1, Math.min(12, Math.floor(width / wanted)));
  const first = Math.max(0, Math.max(0, ...named.keys()) - count);
  if (numbered) return allNodes(count).map(i => [first + i, `${first + i}`]);
  const last = [...named].sort(([a], [b]) => a - b).slice(-count);
  return [...last, ...allNodes(count - last.length).map(i => [-i, ''])];
}

function tableOf(title, rows, width) {
  const commits = rows.some(row => row.commit >= 0);
  const columns = columnsOf(rows, width - (commits ? 92 : 36));
  const heads = columns.map(([, name]) => html('th', {scope: 'col'}, name));
  const rowOf = ({id, up, leads, cells, commit}) =>
    html(
      'tr',
      {class: up ? leads && 'leads' : 'down'},
      html('th', {scope: 'row'}, `n${id}`),
      columns.map(([order]) =>
        cellOf(
          cells.find(cell => cell.order === order),
          commit === order,
        ),
      ),
      commits && html('td', {class: 'commit'}, commit < 0 ? '' : commit),
    );
  return html(
    'table',
    {},
    html('caption', {}, title),
    html('tr', {}, html('td', {class: 'corner'}), heads, commits && html('th', {scope: 'col', class: 'commit'}, 'commit')),
    rows.map(rowOf),
  );
}

function cellOf(cell, isCommit) {
  if (!cell) return html('td', {class: 'empty'});
  const {term, look, text, details} = cell;
  const title = [details || text, term && `term ${term}`, term && (look === 'final' ? 'committed' : 'not committed')];
  return html(
    'td',
    {class: `${look} ${shadeOf(term)}${isCommit ? ' mark' : ''}`, title: title.filter(Boolean).join(', ')},
    term && html('b', {}, parseInt(term, 10)),
    text,
  );
}
