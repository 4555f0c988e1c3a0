/** Translates cel-js syntax errors into the messages of cel-go's ANTLR parser, which list the expected tokens. */
import { type CelIssue, type CelJsError, formatCelIssues } from './ast.ts'

/** The position at which parsing failed. */
interface ParseFailure {
  readonly expression: string
  readonly at: number
  /** The offending token; empty at the end of the input. */
  readonly found: string
  /** The input after the offending token. */
  readonly rest: string
}

export function formatCelSyntaxError(expression: string, error: unknown): string {
  const { code = '', summary = '', range = { start: 0, end: 0 } } = error as CelJsError
  const { start: at, end } = range
  const failure = { expression, at, found: expression.slice(at, end), rest: expression.slice(end) }
  return formatCelIssues(expression, translateError(failure, code, summary))
}

function translateError(failure: ParseFailure, code: string, summary: string): readonly CelIssue[] {
  const { at, found } = failure
  switch (code) {
    case 'reserved_identifier':
      return [{ offset: at, message: `reserved identifier: ${found}` }]
    case 'invalid_macro_argument':
      return [{ offset: at, message: 'argument must be a simple name' }]
    case 'unterminated_string':
      return [unrecognizedTokenIssue(at, found), unexpectedEofIssue(failure)]
    case 'expected_token':
      return [missingTokenIssue(failure, summary)]
    case 'unexpected_token':
      return [found === '' ? unexpectedEofIssue(failure) : misplacedTokenIssue(failure)]
    case 'unexpected_character':
      return summary.startsWith("Unexpected character: '")
        ? [trailingInputIssue(failure)]
        : strayCharacterIssues(failure)
    default:
      return [syntaxIssue(at, summary)]
  }
}

const syntaxIssue = (offset: number, detail: string): CelIssue => ({ offset, message: `Syntax error: ${detail}` })
const unrecognizedTokenIssue = (offset: number, token: string): CelIssue =>
  syntaxIssue(offset, `token recognition error at: '${token}'`)

const OPERAND_START_TOKENS =
  "'.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}"
const formatExpectedTokens = (extraTokens = ''): string => `{'[', '{', '(', ${extraTokens}${OPERAND_START_TOKENS}`
/** Matches text that starts with an operand. */
const OPERAND_START = /^\s*[\w.'"([{!-]/

/** Returns the offset of the innermost unclosed bracket, or -1. */
function findUnclosedBracket(text: string): number {
  const open: number[] = []
  for (const [i, character] of [...text].entries()) {
    if ('([{'.includes(character)) open.push(i)
    else if (')]}'.includes(character)) open.pop()
  }
  return open.at(-1) ?? -1
}
/** Returns whether the bracket at `offset` opens a call or index rather than a group or list. */
const followsOperand = (text: string, offset: number): boolean => /[\w)\]]\s*$/.test(text.slice(0, offset))

function unexpectedEofIssue({ expression }: ParseFailure): CelIssue {
  const isCall = /\w\s*\(\s*$/.test(expression)
  return syntaxIssue(
    expression.length,
    `mismatched input '<EOF>' expecting ${formatExpectedTokens(isCall ? "')', " : '')}`,
  )
}

/** ANTLR calls a token extraneous if parsing can continue after it, and mismatched otherwise. */
function misplacedTokenIssue({ expression, at, found, rest }: ParseFailure): CelIssue {
  const isIndex = found === ']' && followsOperand(expression, findUnclosedBracket(expression.slice(0, at)))
  const kind = OPERAND_START.test(rest) ? 'extraneous' : 'mismatched'
  if (!isIndex) return syntaxIssue(at, `${kind} input '${found}' expecting ${formatExpectedTokens()}`)
  return syntaxIssue(at, `${kind} input '${found}' expecting ${formatExpectedTokens().replace("'!', ", "'!', '?', ")}`)
}

function trailingInputIssue({ at, found, rest }: ParseFailure): CelIssue {
  const kind = rest.trim() === '' ? 'extraneous' : 'mismatched'
  return syntaxIssue(at, `${kind} input '${found}' expecting <EOF>`)
}

/**
 * ANTLR skips an unrecognized character and continues parsing. After a lone `=`, `&` or `|` it also skips the next
 * character.
 */
function strayCharacterIssues(failure: ParseFailure): readonly CelIssue[] {
  const { expression, at, found, rest } = failure
  const skipped = '=&|'.includes(found) ? `${found}${rest.slice(0, 1)}` : found
  const next = expression.slice(at + skipped.length)
  const first = unrecognizedTokenIssue(at, skipped)
  if (next.trim() === '') return [first, unexpectedEofIssue(failure)]
  const endsWithOperand = /[\w)\]}'"]\s*$/.test(expression.slice(0, at))
  if (!endsWithOperand) return [first]
  const [nextToken = ''] = /\w+|\S/.exec(next) ?? []
  const nextTokenOffset = expression.indexOf(nextToken, at + skipped.length)
  return [
    first,
    trailingInputIssue({
      ...failure,
      at: nextTokenOffset,
      found: nextToken,
      rest: expression.slice(nextTokenOffset + nextToken.length),
    }),
  ]
}

const CLOSING: Readonly<Record<string, string>> = { RPAREN: ')', RBRACKET: ']', RBRACE: '}', COLON: ':' }

/** Reports that the parser expected a closing bracket, a colon or an identifier. */
function missingTokenIssue({ expression, at, found }: ParseFailure, summary: string): CelIssue {
  const expected = CLOSING[/^Expected (\w+)/.exec(summary)?.[1] ?? ''] ?? ''
  const actual = found === '' ? '<EOF>' : found
  const before = expression.slice(0, at)
  if (expected === '') return syntaxIssue(at, `no viable alternative at input '.${found}'`)
  const expectsOnlyBracket =
    expected === ')' || (expected === ']' && followsOperand(before, findUnclosedBracket(before)))
  if (expectsOnlyBracket && /^\w/.test(found))
    return syntaxIssue(at, `mismatched input '${actual}' expecting '${expected}'`)
  if (expectsOnlyBracket || expected === ':') return syntaxIssue(at, `missing '${expected}' at '${actual}'`)
  return syntaxIssue(at, `mismatched input '${actual}' expecting {'${expected}', ','}`)
}
