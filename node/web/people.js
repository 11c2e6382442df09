// SPDX-License-Identifier: Apache-2.0
// This module finds the people in a list, as it is typed, or as mail programs and spreadsheets write it.

const LONGEST_NAME = 63;
// These letters cannot be split into a plain letter and an accent.
const LETTERS = { ß: "ss", æ: "ae", œ: "oe", ø: "o", ł: "l", đ: "d", ð: "d", þ: "th", ı: "i" };
const ADDRESS = /[^\s<(,;:"]+@[^\s>),;"]+/g;
// These match the titles of columns, in the spelling of namespaceFor().
const NAME_TITLE = new RegExp("^(((first|last|given|family|full|sur|fore|student|vor|nach|familien)[-_]?)?names?|first|last|" +
  "students?|participants?|people|person|teilnehmer|(pre)?nom|nombre|apellidos?|(cog)?nome|(voor|achter)?naam)$");
const ACCOUNT_TITLE = /(^|[-_])(e?mails?|user[-_]?name|login)($|[-_])/;
// This matches a whole row, such as "Total;24", "Number of students: 24" or "24 students". Sum and Count alone are names.
const COUNTED = "(students|participants|people|persons|rows|teilnehmer|personen)";
const SUMMARY = new RegExp(`^(((grand-|sub-?)?totaa?l[es]?|summe|(ins)?gesamt|anzahl|average|(sum|count|number)(?=-))` +
  `(-(number|count|of|${COUNTED}|[\\d.]+))*|\\d+-${COUNTED}(-in)?(-total)?|(page|seite)-\\d+-(of|von)-\\d+)$`);

/** "Zoë Smith" becomes zoe-smith, and ann@example.com becomes ann. */
function namespaceFor(person) {
  return person.split("@")[0].toLowerCase().normalize("NFKD").replace(/\p{M}|['’]/gu, "")
    .replace(/./gu, (letter) => LETTERS[letter] ?? letter)
    .replace(/[^a-z0-9._]+/g, "-").slice(0, LONGEST_NAME).replace(/^[-._]+|[-._]+$/g, "");
}

/** Returns the address in `person`, if there is one, without the quotes or the full stop around it. */
export const emailOf = (person) => person.match(ADDRESS)?.[0].replace(/^['‘“[]+|[^\p{L}\d]+$/gu, "").toLowerCase();

/** Splits a line at its tabs, or else its semicolons, or else its commas. Those in quotes do not count. */
function rowOf(line) {
  const separator = ["\t", ";"].find((one) => line.replace(/"[^"]*"/g, "").includes(one)) ?? ",";
  const cells = line.split(new RegExp(`${separator}(?=(?:[^"]*"[^"]*")*[^"]*$)`)).map((cell) => cell.replaceAll('"', "").trim());
  return { line, separator, cells, filled: cells.filter(Boolean), addresses: line.match(ADDRESS) };
}

const textOf = ({ filled }) => filled.join("\t").toLowerCase();
const isNameTitle = (cell) => NAME_TITLE.test(namespaceFor(cell));
const haveOneShape = (one, other) => one.separator === other.separator && one.cells.length === other.cells.length;

/** Returns how many of the first `rows` are headings. A title may stand above those of the columns. */
function countHeadings(rows) {
  // "Student" in several rows is a role.
  const isTitle = (cell) => (isNameTitle(cell) || ACCOUNT_TITLE.test(namespaceFor(cell))) &&
    rows.filter(({ cells }) => cells.includes(cell)).length === 1;
  const isHeading = ({ line, cells, addresses }) => !addresses && (/:\s*$/.test(line) || cells.some(isTitle));
  const tableAt = rows.findIndex(({ filled, addresses }) => filled.length > 1 || addresses);
  const [first, ...rest] = tableAt < 0 ? [] : rows.slice(tableAt);
  // In any language, only the heading of a table with addresses has none.
  const lacksAddress = rest.length > 0 && !first.addresses && first.cells.every(Boolean) &&
    rest.every((row) => row.addresses && haveOneShape(row, first) && !row.line.includes("<"));
  if (rest.length > 0 && (isHeading(first) || lacksAddress)) return tableAt + 1;
  if (rows.length === 1) return rows[0].filled.length > 1 && rows[0].filled.every(isTitle) ? 1 : 0;
  return rows.length > 1 && isHeading(rows[0]) ? 1 : 0;
}

/** Returns the `heading` of the columns, and the `unique` `rows` with people. Each page or group of a list may repeat the headings. */
function findTable(all, unique) {
  const body = all.filter(({ line, addresses }) => addresses || !SUMMARY.test(namespaceFor(line)));
  const distinct = unique.filter((row) => body.includes(row));
  const headings = distinct.slice(0, countHeadings(distinct));
  const isHeading = (row) => headings.some((one) => textOf(one) === textOf(row));
  const isGroupTitle = ({ filled, addresses }, next) => next && !addresses && filled.length === 1 &&
    (filled[0].endsWith(":") || (headings.length > 1 && textOf(next) === textOf(headings.at(-1))));
  const isPerson = (row, index) => distinct.includes(row) && !isHeading(row) && !isGroupTitle(row, body[index + 1]);
  return { heading: headings.at(-1), rows: body.filter(isPerson) };
}

/** Returns the people of a row that lists several. In "Smith, Ann <ann@…>", the comma parts no two people. */
function listedIn({ filled, separator }) {
  const isSurname = (cell, index) => separator === "," && !cell.includes("@") && /^[^\s<]+\s*</.test(filled[index + 1] ?? "");
  return filled.filter((cell, index) => !isSurname(cell, index)).flatMap((cell) => cell.match(ADDRESS) ?? cell);
}

/** Of "Иван 2", only the digit would be left, so its `name` is empty. */
function withName(person) {
  const name = namespaceFor(person);
  return { person, name: /\p{L}/u.test(person.split("@")[0]) && !/[a-z]/.test(name) ? "" : name };
}

/**
 * Reads `text`. It is a table if it has `columns`, which are the cells of its first row. No rule can tell which of them names
 * a person, so the user picks them. `hasHeading` is null unless the first row shows whether it is a heading.
 * `read(picked, hasHeading)` returns the `people`, and the lines that are `leftOut`, each as a `person` with a namespace's `name`.
 */
export function readList(text) {
  // A cell in quotes may have several lines.
  const lines = text.replace(/^\ufeff?(sep=.)?/, "")
    .replace(/(^|[,;\t])"[^"]*"/gm, (cell) => cell[0] + cell.slice(1).replace(/\s+/g, " ")).split(/[\r\n]+/);
  const parsed = lines.map((line) => rowOf(line.replace(/^\s*(\d+[.)]|[-*•]) /, ""))).filter(({ filled }) => filled.length > 0);
  // Equal rows count once.
  const all = [...Map.groupBy(parsed, textOf).values()].map(([row]) => row);
  const { heading, rows } = findTable(parsed, all);
  const wide = rows.filter(({ filled }) => filled.length > 1);
  // One line without tabs, or the recipients of a mail, list several people side by side.
  const isListing = ({ line, separator }) => separator !== "\t" && (all.length === 1 || line.includes("<"));
  const isTable = wide.length > 0 ? !wide.some(isListing) : all.length > 1 && heading?.filled.length > 1;
  const first = heading ?? wide[0];
  const width = Math.max(...[first, ...rows].map((row) => row?.cells.length ?? 0));
  const columns = isTable ? Array.from({ length: width }, (_, index) => first.cells[index] ?? "") : [];
  return { columns, hasHeading: heading ? true : first?.addresses || all.length === 1 ? false : null, read };

  function read(picked, hasHeading) {
    const body = !isTable ? rows : all.filter((row) => (row === first ? !hasHeading : rows.includes(row)));
    const found = new Map(body.map((row) => [row, isTable ? personIn(row, picked) : listedIn(row)]));
    return { people: [...found.values()].flat().map(withName),
      leftOut: all.filter((row) => !found.get(row)?.length).map(({ line }) => withName(line)) };
  }
}

/** Returns a list with the person in the `picked` cells of a row, which is empty if they are. */
function personIn({ cells }, picked) {
  const text = picked.map((index) => cells[index]).filter(Boolean).join(" ");
  return text ? [text.match(ADDRESS)?.[0] ?? text] : [];
}
