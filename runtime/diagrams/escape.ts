/**
 * Makes a text literal in the language of another diagram tool. Each function returns one line, and replaces only what
 * that tool would read as syntax, so that the file stays readable. For SVG and HTML, see `escapeXml`.
 */

const toOneLine = (text: string): string => text.replaceAll(/\s+/g, ' ').trim()
const joinPatterns = (patterns: readonly RegExp[]): RegExp =>
  new RegExp(patterns.map(({ source }) => source).join('|'), 'giu')

/** Each pattern matches one character. */
const MERMAID_SYNTAX = [
  // The end of a statement, an entity, a tag, a comment or directive, a formula, and a line break.
  /[;#<>\\]|&(?=[\w#])|%(?=%)|\$(?=\$)/,
  // The option that a message of a sequence diagram can begin with.
  /(?<=^:?(?:no)?wrap):/,
  // Mermaid takes such a line for CSS, and drops the semicolon of its last entity.
  /(?<=(?:style|classDef).*):(?=\S)/,
]
const MERMAID_SEQUENCE_SYNTAX = joinPatterns(MERMAID_SYNTAX)
const MERMAID_GRAPH_SYNTAX = joinPatterns([
  ...MERMAID_SYNTAX,
  /[:"{}%]/,
  // Markdown within a line. Neither `SIGN_IN` nor `H*` can begin an emphasis.
  /[`~]|(?<!\p{L})\*|\*(?!$|[ )])|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])|(?<=\])\(/u,
  // Markdown's lists and rules.
  /^[-+=]|(?<=^\d+)[.)]/,
  // The lexer finds `[[fork]]`, `direction LR` and `end note` anywhere in a line, even between quotes.
  /\[(?=\[)|d(?=irection(?: (?:TB|TD|BT|LR|RL)|$))|e(?=nd note)/,
])

/**
 * Escapes a text for Mermaid with entity codes, such as `#95;`. In a flowchart, put the result between double quotes.
 *
 * @param diagram A `'graph'` is a flowchart or a state diagram. Only those read their labels as Markdown.
 */
export function escapeMermaid(text: string, diagram: 'graph' | 'sequence' = 'graph'): string {
  const syntax = diagram === 'graph' ? MERMAID_GRAPH_SYNTAX : MERMAID_SEQUENCE_SYNTAX
  return toOneLine(text).replaceAll(syntax, (character) => `#${character.charCodeAt(0)};`)
}

const PLANTUML_SYNTAX = joinPatterns([
  // Quotes, tags, escapes, entities, the preprocessor and comments.
  /["<>\\~%!]|&(?=#)|(?<=\/)'|'(?=\/)/,
  // Creole doubles a character for a style, as in `//italic//`, and for a link, a rule or an embedded diagram.
  /(?<mark>[-*/_=.[{])(?=\k<mark>)|(?<=(?<pair>[-*/_=.[{]))\k<pair>/,
  // At the start of a line: lists, headings, tables, comments, `@enduml` and the end of a note.
  /^[-+*#=|'@]|^e(?=nd ?note)/,
])

/** Escapes a text for PlantUML with numeric entities, such as `&#47;`. */
export const escapePlantUml = (text: string): string =>
  toOneLine(text).replaceAll(PLANTUML_SYNTAX, (character) => `&#${character.charCodeAt(0)};`)

/** Escapes a text for a label of Graphviz between double quotes. Graphviz decodes HTML's entities even there. */
export const escapeDot = (text: string): string =>
  toOneLine(text)
    .replaceAll(/["\\]/g, String.raw`\$&`)
    .replaceAll(/&(?=#?\w+;)/g, '&amp;')
