/** The tests within `[[ … ]]`. Those of files and numbers are passed on to `test`. */
import { evaluateArithmetic } from './arithmetic.ts'
import type { ShellWordExpander } from './expansion.ts'
import { matchesGlob } from './glob.ts'
import { UnsupportedScriptError } from './limits.ts'
import { compileShellPattern, findPatternMatches, translateShellPattern } from './patterns.ts'
import {
  createLiteralCommandStackFrame,
  type Mutable,
  pushShellStackFrames,
  type ShellProcess,
  type ShellRunContext,
} from './process.ts'
import type { ShellTest } from './syntax.ts'
import { getVariable } from './variables.ts'

export function runTest(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  test: ShellTest,
  expander: ShellWordExpander,
): void {
  const { operator } = test
  const isBash = process.dialect === 'bash'
  const operands = isBash ? expandInBash(test, expander) : expandInAsh(process, test, expander)
  const [left = '', right = ''] = operands
  const conclude = (holds: boolean): void => {
    process.status = holds ? 0 : 1
  }
  if (PATTERN_OPERATORS.includes(operator)) return conclude(matchesGlob(run, right, left) === (operator !== '!='))
  if (operator === '=~') return conclude(matchesRegularExpression(run, process, right, left))
  if (operator === '-v' && isBash) return conclude(getVariable(process, left) !== undefined)
  if (operator === '<') return conclude(left < right)
  if (operator === '>') return conclude(left > right)
  const isArithmetic = isBash && /^-(?:eq|ne|[lg][te])$/.test(operator)
  const values = isArithmetic ? operands.map((each) => String(evaluateArithmetic(run, process, each))) : operands
  pushShellStackFrames(process, createLiteralCommandStackFrame(['test', ...values.toSpliced(-1, 0, operator)]))
}

const PATTERN_OPERATORS = ['=', '==', '!=']

function expandInBash({ operator, operands }: ShellTest, expander: ShellWordExpander): readonly string[] {
  return operands.map((word, i) => {
    if (i === 1 && PATTERN_OPERATORS.includes(operator)) return expander.expandToPattern(word)
    if (i === 1 && operator === '=~')
      return expander.expandToPattern(word, (text) => text.replace(/[\\.*+?^$|(){}[\]]/g, '\\$&'))
    return expander.expandToString(word)
  })
}

/** In ash, `[[` is an ordinary command: its words are split, and quotes do not protect a pattern. */
function expandInAsh(
  { frames }: ShellProcess,
  { operator, operands }: ShellTest,
  expander: ShellWordExpander,
): readonly string[] {
  // `[[ -z $empty ]]` works by accident, unless `&&` or `||` follows.
  const toleratesNoWord = operator === '-z' && frames.findLast(({ is }) => is !== 'negation')?.is === 'conditional'
  return operands.map((word) => {
    const fields = expander.expandToFields(word)
    if (fields.length > 1 || (fields.length === 0 && !toleratesNoWord))
      throw new UnsupportedScriptError('[[ in ash with an operand that is not one word')
    return fields[0] ?? ''
  })
}

function matchesRegularExpression(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  source: string,
  text: string,
): boolean {
  const pattern = compileShellPattern(run, translateShellPattern(source, 'extended'))
  if (pattern === undefined) throw new UnsupportedScriptError('[[ with an invalid regular expression')
  const [match] = findPatternMatches(run, pattern, text)
  process.lastMatch = []
  if (match === undefined) return false
  process.lastMatch = Array.from({ length: match.groupCount() + 1 }, (_, i) => match.group(i) ?? '')
  return true
}
