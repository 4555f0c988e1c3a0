/** Names SQL statements by their verbs and tables. A name never contains a literal or a comment. */

/** A Redis command or an SQL statement, without its values. */
export interface DatabaseCommand {
  readonly name: string
  readonly access: 'read' | 'write' | 'auxiliary'
}

const READ_VERBS = /^(SELECT|SHOW|TABLE|VALUES|FETCH|EXPLAIN)$/
const MODIFYING_VERBS = /^(INSERT|UPDATE|DELETE|MERGE)$/
const OTHER_WRITE_VERBS = /^(ALTER|CALL|COMMIT|COPY|DO|DROP|END|EXECUTE|GRANT|LOCK|NOTIFY|REFRESH|REVOKE|TRUNCATE)$/
const SESSION_VERBS = /^(CLOSE|DEALLOCATE|DECLARE|DISCARD|LISTEN|PREPARE|RESET|SET|UNLISTEN)$/
const PREPARING_VERBS = /^(ANALYZE|BEGIN|COMMENT|CREATE|RELEASE|ROLLBACK|SAVEPOINT|START|VACUUM)$/

/** See "Lexical Structure" in PostgreSQL's manual. A literal that is not closed takes the rest of the text. */
const TOKEN = new RegExp(
  [
    /--[^\r\n]*|\/\*/,
    /[eE]'[^'\\]*(?:(?:\\.|'\s*')[^'\\]*)*'?/,
    /'[^']*'?/,
    /(\$(?:[A-Za-z_\x80-\xff][\w\x80-\xff]*)?\$).*?(?:\1|$)/,
    /(?<name>(?:"[^"]*"|[A-Za-z_\x80-\xff][\w$\x80-\xff]*|\.)+)/,
    /(?<sign>[();])/,
    /\d\w*|\S/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gs',
)

interface Token {
  /** A keyword, a qualified name or a parenthesis. It is empty for anything else. */
  readonly text: string
  readonly keyword: string
  /** The number of parentheses around the token. */
  readonly depth: number
}

/** Block comments nest. */
function findCommentEnd(sql: string, start: number): number {
  let depth = 1
  for (const match of sql.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += match[0] === '/*' ? 1 : -1
    if (depth === 0) return start + match.index + 2
  }
  return sql.length
}

function splitStatements(sql: string): Token[][] {
  const statements: Token[][] = [[]]
  const pattern = new RegExp(TOKEN)
  let depth = 0
  for (let match = pattern.exec(sql); match !== null; match = pattern.exec(sql)) {
    const text = match.groups?.['name'] ?? match.groups?.['sign'] ?? ''
    if (text === '(') depth++
    if (text === ')') depth--
    if (text === ';') statements.push([])
    else if (match[0] === '/*') pattern.lastIndex = findCommentEnd(sql, pattern.lastIndex)
    else if (!match[0].startsWith('--')) statements.at(-1)?.push({ text, keyword: text.toUpperCase(), depth })
  }
  return statements.filter((tokens) => tokens.length > 0)
}

/** Returns the name of the table or function with which the tokens begin, or `''`. */
function readName(tokens: readonly Token[]): string {
  const token = tokens.find(({ keyword }) => !/^(ONLY|IF|NOT|EXISTS)$/.test(keyword))
  const name = token?.text.replaceAll('"', '') ?? ''
  return /^\w[\w.$-]*$/.test(name) ? name : ''
}

/** A statement with common table expressions is named after the first part that modifies data, or else its query. */
function findVerb(tokens: readonly Token[]): number {
  if (tokens[0]?.keyword !== 'WITH') return tokens.findIndex(({ text }) => text !== '(')
  const followsParenthesis = (index: number) => /^[()]$/.test(tokens[index - 1]?.text ?? '')
  const modifying = tokens.findIndex(({ keyword }, index) => MODIFYING_VERBS.test(keyword) && followsParenthesis(index))
  if (modifying >= 0) return modifying
  return tokens.findIndex(({ keyword, depth }) => keyword === 'SELECT' && depth === 0)
}

function describeSelect(verb: Token, rest: readonly Token[]): DatabaseCommand {
  const from = rest.findIndex(
    ({ keyword, depth }, i) => keyword === 'FROM' && depth === verb.depth && rest[i - 1]?.keyword !== 'DISTINCT',
  )
  if (from < 0) {
    // A function that is called for its own sake, such as pg_advisory_lock, probably changes something.
    const callsFunction = rest[1]?.text === '(' && readName(rest) !== ''
    if (callsFunction) return { name: `SELECT ${readName(rest)}()`, access: 'write' }
    return { name: 'SELECT', access: 'read' }
  }
  const table = readName(rest.slice(from + 1))
  const name = table === '' ? 'SELECT' : `SELECT FROM ${table}`
  const locksRows = rest.some(({ keyword }) => keyword === 'UPDATE')
  return { name: locksRows ? `${name} FOR UPDATE` : name, access: 'read' }
}

function describeStatement(tokens: readonly Token[]): DatabaseCommand {
  const [verb, ...rest] = tokens.slice(Math.max(0, findVerb(tokens))) as [Token, ...Token[]]
  const { keyword } = verb
  if (keyword === 'SELECT') return describeSelect(verb, rest)
  const words = [keyword]
  const next = rest[0]?.keyword ?? ''
  // The name of a cursor is often generated, and would make each call a site of its own.
  if (keyword !== 'FETCH' && /^(INTO|FROM|TABLE)$/.test(next)) words.push(next, readName(rest.slice(1)))
  else if (/^(UPDATE|CALL|COPY|EXECUTE|LOCK|TRUNCATE)$/.test(keyword)) words.push(readName(rest))
  const name = words.join(' ').trim()
  if (READ_VERBS.test(keyword)) return { name, access: 'read' }
  if (SESSION_VERBS.test(keyword) || PREPARING_VERBS.test(keyword)) return { name, access: 'auxiliary' }
  if (MODIFYING_VERBS.test(keyword) || OTHER_WRITE_VERBS.test(keyword)) return { name, access: 'write' }
  // An unknown word may be a part of a value that the program has failed to quote.
  return { name: 'SQL', access: 'write' }
}

/** Describes each statement of a text, such as `INSERT INTO orders`. */
export const describeSql = (sql: string): DatabaseCommand[] => splitStatements(sql).map(describeStatement)
