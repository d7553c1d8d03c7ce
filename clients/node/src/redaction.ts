// Removes secrets from a reason. docs/reference/client-protocol.md has the rules.

const FRAGMENT_LENGTH = 4;
// A message that quotes another one escapes its escapes.
const ESCAPE_DEPTH = 2;

// In these patterns, "#" stands for a hex digit, and "%" for the prefix of a byte.
const UTF8 = "%(?:(?:[cC][2-9a-fA-F]|[dD]#)~|[eE]#~~|[fF][0-4]~~~|##)".replaceAll("~", "%[89abAB]#");
const OTHERS = String.raw`|\\u[dD][89abAB]##\\u[dD][c-fC-F]##|\\u####|\\U00(?:0#|10)####|\\.`;
// \xc3\xa9 is one character in Go, and two in Python.
const ESCAPES = [
  ["%", UTF8],
  ["\\", UTF8.replaceAll("%", "\\\\x") + OTHERS],
  ["\\", "\\\\x##" + OTHERS],
] as const;

/** A form of the reason, with the offsets in the reason of its characters and of its end. */
interface Reading {
  characters: string[];
  offsets: number[];
}

/** Returns the reason with `***` in place of each secret and each of its fragments, also of escaped ones. */
export function redact(reason: string, secrets: readonly string[]): string {
  if (secrets.length === 0) return reason;
  const fragments = new Set<string>();
  for (const secret of secrets) {
    const folded = [...secret].map(fold);
    const length = Math.min(FRAGMENT_LENGTH, folded.length);
    for (let end = length; end <= folded.length; end++) fragments.add(folded.slice(end - length, end).join(""));
  }
  const original = [...reason];
  const hidden = original.map(() => false);
  const whole = { characters: original, offsets: [...original.keys(), original.length] };
  for (const { characters, offsets } of readings(whole, ESCAPE_DEPTH)) {
    for (const [start, end] of find(characters.map(fold), fragments)) hidden.fill(true, offsets[start], offsets[end]);
  }
  return original.map((character, i) => (!hidden[i] ? character : hidden[i - 1] ? "" : "***")).join("");
}

// Programs change the case of what they quote, and a query has "+" for a space.
function fold(character: string): string {
  return character === "+" ? " " : /[A-Z]/.test(character) ? character.toLowerCase() : character;
}

function* find(folded: string[], fragments: Set<string>): Generator<[number, number]> {
  const isInsideWord = (i: number) => /[a-z]{2}|\d{2}/.test((folded[i - 1] ?? "") + (folded[i] ?? ""));
  for (let start = 0; start < folded.length; start++) {
    for (let end = start + 1; end <= Math.min(start + FRAGMENT_LENGTH, folded.length); end++) {
      if (!fragments.has(folded.slice(start, end).join(""))) continue;
      if (end - start === FRAGMENT_LENGTH || !(isInsideWord(start) || isInsideWord(end))) yield [start, end];
    }
  }
}

function* readings(reading: Reading, depth: number): Generator<Reading> {
  yield reading;
  for (const [marker, pattern] of ESCAPES) {
    if (depth === 0 || !reading.characters.includes(marker)) continue;
    const next: Reading = { characters: [], offsets: [] };
    let index = 0;
    const tokens = new RegExp(`${pattern.replaceAll("#", "[0-9a-fA-F]")}|.`, "gsu");
    for (const [token] of reading.characters.join("").matchAll(tokens)) {
      next.characters.push(unescape(token));
      next.offsets.push(reading.offsets[index]!);
      index += [...token].length;
    }
    next.offsets.push(reading.offsets.at(-1)!);
    yield* readings(next, depth - 1);
  }
}

function unescape(token: string): string {
  const [first, second, third] = token;
  if (second === undefined) return first!;
  if (third === undefined) return "\x07\b\t\n\v\f\r"["abtnvfr".indexOf(second)] ?? second;
  const data = Buffer.from(token.replace(/%|\\./g, ""), "hex");
  if (second === "U") return String.fromCodePoint(data.readUInt32BE());
  const text = second === "u" ? data.swap16().toString("utf16le") : data.toString(data.length > 1 ? "utf8" : "latin1");
  return [...text][0]!.replace(/\p{Surrogate}/u, "\ufffd"); // It could otherwise join its neighbor.
}
