/* Ranks the hits of the website's search. Sphinx gives the same score to all pages that have any word of the query in
 * any heading. Here a hit gains for each word of the query that is in its title. */
/* global Stemmer, location */
globalThis.Scorer = {
  score([, title, , , score]) {
    const stems = (text) => (text.toLowerCase().match(/\w+/g) ?? []).map((word) => new Stemmer().stemWord(word));
    const wanted = stems(new URLSearchParams(location.search).get("q") ?? "");
    const found = stems(title);
    return score + 5 * wanted.filter((stem) => found.includes(stem)).length;
  },
  // Sphinx's default weights, which a scorer has to repeat.
  objNameMatch: 11,
  objPartialMatch: 6,
  objPrio: { 0: 15, 1: 5, 2: -5 },
  objPrioDefault: 0,
  title: 15,
  partialTitle: 7,
  term: 5,
  partialTerm: 2,
};
