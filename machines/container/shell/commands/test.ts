/** Tools that evaluate their arguments as an expression: `test`, `[` and `expr`. */
import { compareStrings } from '#base/collections/compare'
import { InvalidArgumentError } from '../errors.ts'
import { mayExecute } from '../permissions.ts'
import { rejectUnknownFile } from '../unknown-files.ts'
import { findWriteDenial } from '../write-access.ts'
import {
  assumeBusyBox,
  failShellCommand,
  findBuiltinDialect,
  resolveCommandPath,
  type ShellCommandInvocation,
} from './command.ts'
import { defineTool, failArgument, failInBusyBox, refuse, type ToolInvocation, type Tools } from './tool.ts'
import { findFileToRead, printLines } from './tool-io.ts'

export const expressionTools: Tools = {
  test: defineTool({
    options: {},
    optionPosition: 'nowhere',
    failureStatus: 2,
    syntax: 'Comparisons of strings and integers, `-n -z -e -f -d -s -r -w -x`, `! -a -o` and parentheses',
    run: (invocation) => runTest(invocation, invocation.operands),
  }),
  '[': defineTool({
    options: {},
    optionPosition: 'nowhere',
    failureStatus: 2,
    syntax: 'The same expressions as `test`',
    run(invocation) {
      if (invocation.operands.at(-1) !== ']') return failShellCommand(invocation, 'missing ]', 2)
      return runTest(invocation, invocation.operands.slice(0, -1))
    },
  }),
  expr: defineTool({
    options: {},
    optionPosition: 'nowhere',
    failureStatus: 2,
    syntax: 'Integers with `+ - * / %`',
    run: (invocation) => toExitCode(runExpr(invocation)),
  }),
}

const toExitCode = (isTrue: boolean): number => (isTrue ? 0 : 1)

function parseInteger(text: string): bigint {
  if (!/^[-+]?\d{1,19}$/.test(text.trim())) throw new InvalidArgumentError(`${text}: bad number`)
  const value = BigInt(text)
  if (BigInt.asIntN(64, value) !== value) throw new InvalidArgumentError(`${text}: out of range`)
  return value
}

/** The orders of the two operands for which each operator holds. */
const COMPARISONS = new Map(
  Object.entries({
    '=': [0],
    '==': [0],
    '!=': [-1, 1],
    '<': [-1],
    '>': [1],
    '-eq': [0],
    '-ne': [-1, 1],
    '-lt': [-1],
    '-le': [-1, 0],
    '-gt': [1],
    '-ge': [0, 1],
  }),
)

function runTest(invocation: ShellCommandInvocation, args: readonly string[]): number {
  if (args.length === 4 && args[0] === '!' && /^-[ao]$/.test(args[2] ?? ''))
    assumeBusyBox(invocation, 'with ! before -a or -o')
  const words = [...args]
  const accept = (word: string): boolean => words[0] === word && words.shift() !== undefined
  const take = (): string => {
    const word = words.shift()
    if (word === undefined) throw new InvalidArgumentError('argument expected')
    return word
  }
  function readOr(): boolean {
    const left = readAnd()
    return accept('-o') ? readOr() || left : left
  }
  function readAnd(): boolean {
    const left = readPrimary()
    return accept('-a') ? readAnd() && left : left
  }
  function readPrimary(): boolean {
    const word = take()
    const [operator] = words
    if (operator === undefined) return word !== ''
    if (['-nt', '-ot', '-ef', '=~'].includes(operator)) refuse(invocation, operator)
    if (operator === '==') {
      const dialect = findBuiltinDialect(invocation)
      if (dialect === 'dash') throw new InvalidArgumentError(`${word}: unexpected operator`)
      if (dialect === 'ash') assumeBusyBox(invocation, 'with ==')
    }
    const orders = COMPARISONS.get(operator)
    if (orders !== undefined && words.length > 1) {
      take()
      const order = operator.startsWith('-')
        ? Number(parseInteger(word) - parseInteger(take()))
        : compareStrings(word, take())
      return orders.includes(Math.sign(order))
    }
    if (word === '!') return !readPrimary()
    if (/^-[a-zA-Z]$/.test(word)) return evaluateUnary(invocation, word, take())
    if (word !== '(') return word !== ''
    const result = readOr()
    if (!accept(')')) throw new InvalidArgumentError('closing paren expected')
    return result
  }
  const result = words.length > 0 && readOr()
  if (words.length > 0) throw new InvalidArgumentError(`${words[0]}: unknown operand`)
  return toExitCode(result)
}

function evaluateUnary(invocation: ShellCommandInvocation, operator: string, word: string): boolean {
  if (operator === '-n') return word !== ''
  if (operator === '-z') return word === ''
  if (!/[efdsrwx]/.test(operator)) refuse(invocation, operator)
  const { run, process } = invocation
  const path = resolveCommandPath(invocation, word)
  if (path === '/dev/null') return /[erw]/.test(operator)
  const file = findFileToRead(invocation, word)
  if (file === undefined) {
    rejectUnknownFile(run, process, path)
    return false
  }
  switch (operator) {
    case '-f':
      return file.kind === 'file'
    case '-d':
      return file.kind === 'directory'
    case '-s':
      return file.kind === 'directory' || file.size > 0
    case '-w':
      return findWriteDenial(run, path) === undefined
    case '-x':
      return file.kind === 'directory' || mayExecute(run, path)
    default:
      return true
  }
}

/** Fails for what an unset or non-numeric variable makes of an arithmetic expression. */
function checkArithmetic(invocation: ToolInvocation): void {
  const { operands } = invocation
  const hasOtherOperator = operands.some((word) => /^(?:[|&:()<>=!]+|match|substr|index|length|quote|--.*)$/.test(word))
  if (hasOtherOperator || operands.length === 1) return
  const values = operands.filter((_, i) => i % 2 === 0)
  const operators = operands.filter((_, i) => i % 2 === 1)
  // For GNU, a plus sign in place of a value quotes the next word.
  if (values.includes('+')) failInBusyBox(invocation, 'syntax error')
  if (values.length === operators.length || operators.some((word) => !/^[-+*/%]$/.test(word)))
    failArgument(invocation, 'syntax error')
  if (values.some((word) => !/^\s*[-+]?\d+$/.test(word))) failArgument(invocation, 'non-numeric argument')
}

function runExpr(invocation: ToolInvocation): boolean {
  const { operands } = invocation
  checkArithmetic(invocation)
  const isArithmetic =
    operands.length % 2 === 1 && operands.every((word, i) => (i % 2 === 0 ? /^-?\d{1,18}$/ : /^[-+*/%]$/).test(word))
  if (!isArithmetic || operands.length === 1) refuse(invocation, 'other than integer arithmetic')
  let sum = 0n
  let term = parseInteger(operands[0] as string)
  for (let i = 1; i < operands.length; i += 2) {
    const operator = operands[i]
    const value = parseInteger(operands[i + 1] as string)
    if (operator === '+' || operator === '-') {
      sum += term
      term = operator === '+' ? value : -value
    } else if (operator === '*') term = BigInt.asIntN(64, term * value)
    else if (value === 0n) failArgument(invocation, 'division by zero')
    else term = operator === '/' ? term / value : term % value
  }
  const result = BigInt.asIntN(64, sum + term)
  printLines(invocation, [String(result)])
  return result !== 0n
}
