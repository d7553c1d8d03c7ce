// The worker that answers the search dialog of the theme, in place of the theme's own (decision 0018). It ranks the
// sections of search.json by BM25F. The terms are the stems of words, Chinese characters, and all pairs of neighbours.
// So "roll back" and "rollback" find each other, phrases count more, and Chinese needs no dictionary.
"use strict";

// Words of a question that say nothing about its subject.
const STOP_WORDS =
  /\b(?:what (?:is|are)|how|do|does|can|i|my|we|our|an?|the|this|to|of|is|are)\b|如何|怎么办|怎么|怎样|什么是|是什么|可以|需要|这个|[的了吗呢把我在从]/gi;

// Words that people use for the same thing.
const SYNONYMS = [
  ["rollback", "revert", "undo"],
  ["forgot", "forgotten", "lost"],
  ["gray", "grey", "canary"],
  ["config", "configuration"],
  ["app", "application"],
  ["kubernetes", "k8s"],
  ["tls", "https", "ssl"],
  ["sso", "oidc", "openid"],
  ["install", "deploy"],
  ["回滚", "回退", "撤销"],
  ["忘记", "丢失", "找回"],
  ["共享", "公共"],
  ["安装", "部署"],
  ["开启", "启用"],
  ["添加", "增加", "新增", "创建"],
  ["审批", "审核", "评审"],
];

const FIELD_WEIGHTS = { title: 8, path: 4, text: 1 }; // weights; the path has the title of the page
const SATURATION = 3; // k1 of BM25
const LENGTH_NORMALIZATION = 0.6; // b of BM25
const EXPANSION_WEIGHT = 0.8; // weight of a synonym, a completion or a correction
const PHRASE_WEIGHT = 0.5; // weight of a pair of English words, in addition to the words
const PARTIAL_WORD_WEIGHT = 0.2; // weight of Chinese characters that are not a word
const SAME_PAGE_DECAY = 0.75; // factor for each better section of the same page
const MAX_RESULTS = 20;
const MIN_RELATIVE_SCORE = 0.15; // of the best one

const isChinese = (text) => /\p{sc=Han}/u.test(text);

function stem(word) {
  if (word.length < 4) return word;
  return word
    .replace(/ies$/, "y")
    .replace(/(?<![su])s$/, "")
    .replace(/(?<=.{3})(?:ed|ing|ion|al|e)$/, "")
    .replace(/(?<=.{2})([bgnpt])\1$/, "$1");
}

// [{term, start, end, isPair}] of HTML. The name of an alert, "DiskNearlyFull", has three words, and also counts as a pair.
function tokenize(html) {
  const blank = (found) => " ".repeat(found.length);
  const text = html.replace(/<[^>]*>|&#?\w+;|https?:\/\//g, blank).replace(STOP_WORDS, blank);
  const terms = [];
  let last;
  for (const found of text.matchAll(/\p{sc=Han}|[A-Z]+(?![a-z])\d*|[A-Z]?[a-z\d]+/gu)) {
    const word = found[0].toLowerCase();
    const [start, end] = [found.index, found.index + word.length];
    terms.push({ term: stem(word), start, end, isPair: false });
    if (last && /^[ _-]*$/.test(text.slice(last.end, start)))
      terms.push({ term: stem(last.word + word), start: last.start, end, isPair: true });
    last = { word, start, end };
  }
  for (const { 0: name, index: start } of text.matchAll(/(?:[A-Z][a-z]+){3,}/g))
    terms.push({ term: stem(name.toLowerCase()), start, end: start + name.length, isPair: true });
  return terms;
}

const fieldText = (section, field) => (field === "path" ? section.path.slice(1).join(", ") : section[field]);

// `frequencies`: term → number of a section → weighted frequency. `words`: the terms that are not pairs.
function buildIndex(sections) {
  const frequencies = new Map();
  const words = new Set();
  for (const [field, weight] of Object.entries(FIELD_WEIGHTS)) {
    const documents = sections.map((section) => tokenize(fieldText(section, field)));
    const average = documents.reduce((sum, terms) => sum + terms.length, 0) / documents.length;
    documents.forEach((terms, id) => {
      const share = weight / (1 - LENGTH_NORMALIZATION + (LENGTH_NORMALIZATION * terms.length) / average);
      for (const { term, isPair } of terms) {
        if (!isPair) words.add(term);
        if (!frequencies.has(term)) frequencies.set(term, new Map());
        const postings = frequencies.get(term);
        postings.set(id, (postings.get(id) ?? 0) + share);
      }
    });
  }
  return { sections, frequencies, words: [...words] };
}

// One letter is wrong, missing, added, or swapped with the next.
function isTypo(a, b) {
  let offset = 0;
  while (offset < a.length && a[offset] === b[offset]) offset++;
  const sameFrom = (i, j) => a.slice(offset + i) === b.slice(offset + j);
  const swapped = a[offset] === b[offset + 1] && a[offset + 1] === b[offset] && sameFrom(2, 2);
  return sameFrom(1, 1) || sameFrom(0, 1) || sameFrom(1, 0) || swapped;
}

// Other terms that the reader may mean.
function expandTerm({ frequencies, words }, { term, isPair }) {
  const synonyms = SYNONYMS.map((group) => group.map(stem)).find((group) => group.includes(term));
  if (synonyms || isPair || isChinese(term) || frequencies.get(term)?.size > 2) return synonyms ?? [];
  const completions = words.filter((word) => word.startsWith(term));
  return completions.length > 0 || term.length < 4 ? completions : words.filter((word) => isTypo(term, word));
}

// Section → the best score of the term and its guesses.
function scoreTerm({ sections, frequencies }, term, expansions) {
  const found = [term, ...expansions].filter((token) => frequencies.has(token));
  const count = new Set(found.flatMap((token) => [...frequencies.get(token).keys()])).size;
  const idf = Math.log(1 + (sections.length - count + 0.5) / (count + 0.5));
  const scores = new Map();
  for (const token of found)
    for (const [id, frequency] of frequencies.get(token)) {
      const score = ((token === term ? 1 : EXPANSION_WEIGHT) * idf * frequency) / (frequency + SATURATION);
      scores.set(id, Math.max(score, scores.get(id) ?? 0));
    }
  return scores;
}

// A Chinese word usually has two characters. Of two pairs that overlap, the more frequent one is probably the word.
function termWeight({ frequencies }, token, terms) {
  if (!isChinese(token.term)) return token.isPair ? PHRASE_WEIGHT : 1;
  const count = ({ term }) => frequencies.get(term)?.size ?? 0;
  const overlapping = terms.filter((other) => other.isPair && other.start < token.end && token.start < other.end);
  return overlapping.some((pair) => !token.isPair || count(pair) > count(token)) ? PARTIAL_WORD_WEIGHT : 1;
}

// The numbers of the best sections, and the terms to highlight.
function search(index, query) {
  const scores = new Map();
  const highlighted = new Set();
  const terms = tokenize(query);
  for (const token of terms) {
    const expansions = expandTerm(index, token);
    const weight = termWeight(index, token, terms);
    for (const [id, score] of scoreTerm(index, token.term, expansions))
      scores.set(id, (scores.get(id) ?? 0) + weight * score);
    if (weight > PARTIAL_WORD_WEIGHT) for (const term of [token.term, ...expansions]) highlighted.add(term);
  }

  const bestFirst = (a, b) => b.score - a.score;
  const hits = [...scores].map(([id, score]) => ({ id, score: score * index.sections[id].weight })).sort(bestFirst);
  const factors = new Map();
  for (const hit of hits) {
    const page = index.sections[hit.id].page;
    const factor = factors.get(page) ?? 1;
    hit.score *= factor;
    factors.set(page, factor * SAME_PAGE_DECAY);
  }
  const best = hits.sort(bestFirst).filter(({ score }) => score >= hits[0].score * MIN_RELATIVE_SCORE);
  return { ids: best.slice(0, MAX_RESULTS).map(({ id }) => id), highlighted };
}

// For the dialog: in order, without overlap, and not across tags. `value` is the length that it shows as typed.
function highlightRanges(html, highlighted) {
  const terms = tokenize(html);
  const found = terms.filter(({ term }) => highlighted.has(term));
  return terms
    .filter(({ isPair, start, end }) => !isPair && found.some((token) => token.start <= start && end <= token.end))
    .map(({ start, end }) => ({ start, end, value: end - start }));
}

// The messages of the theme. The browser test of the documentation fails if a new version changes them.
const [LOAD, LOADED, QUERY, RESULT] = [0, 1, 2, 3];
let index;

self.onmessage = ({ data: { type, data } }) => {
  if (type === LOAD) {
    index = buildIndex(data.items);
    self.postMessage({ type: LOADED });
  } else if (type === QUERY) {
    const { ids, highlighted } = search(index, typeof data.input === "string" ? data.input : "");
    const items = ids.map((id) => ({
      id,
      matches: ["title", "text"].map((field) => ({
        field,
        value: { highlight: { ranges: highlightRanges(index.sections[id][field], highlighted) } },
      })),
    }));
    self.postMessage({ type: RESULT, data: { items, pagination: { total: items.length } } });
  }
};
