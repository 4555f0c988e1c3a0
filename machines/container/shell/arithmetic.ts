/** Arithmetic expansion, `$((…))`, with signed 64-bit integers and the operators of C. */
import { FatalShellError } from './errors.ts'
import { checkShellLimit, consumeShellStepBudgetForText, UnsupportedScriptError } from './limits.ts'
import type { Mutable, ShellProcess, ShellRunContext } from './process.ts'
import { checkUnsetVariable, readParameter, setVariable } from './variables.ts'

type Operator = (a: bigint, b: bigint) => bigint | boolean
/** Binary operators, from lowest to highest precedence. */
const PRECEDENCE_LEVELS: readonly Readonly<Record<string, Operator>>[] = [
  { '||': (a, b) => a !== 0n || b !== 0n },
  { '&&': (a, b) => a !== 0n && b !== 0n },
  { '|': (a, b) => a | b },
  { '^': (a, b) => a ^ b },
  { '&': (a, b) => a & b },
  { '==': (a, b) => a === b, '!=': (a, b) => a !== b },
  { '<': (a, b) => a < b, '>': (a, b) => a > b, '<=': (a, b) => a <= b, '>=': (a, b) => a >= b },
  { '<<': (a, b) => a << (b & 63n), '>>': (a, b) => a >> (b & 63n) },
  { '+': (a, b) => a + b, '-': (a, b) => a - b },
  { '*': (a, b) => a * b, '/': (a, b) => a / requireNonZero(b), '%': (a, b) => a % requireNonZero(b) },
  { '**': raise },
]
const OPERATORS = new Map(
  PRECEDENCE_LEVELS.flatMap((operators, level) =>
    Object.entries(operators).map(([token, apply]) => [token, { level, apply }] as const),
  ),
)
const TOKEN = /[\w#]+|(?:<<|>>|[-+*/%&|^<>=!])=|&&|\|\||<<|>>|\*\*|(?:\+\+|--)(?!\s*[\d(])|\S/g
const ASSIGNMENT = /^(?:<<|>>|[-+*/%&|^])?=$/
const NAME = /^[A-Za-z_]\w*$/
/** Evaluating a token takes about as long as copying this many characters. */
const TOKEN_COST = 16

const wrap = (value: bigint | boolean): bigint => BigInt.asIntN(64, BigInt(value))

function requireNonZero(b: bigint): bigint {
  if (b === 0n) throw new FatalShellError('divide by zero')
  return b
}

function raise(base: bigint, exponent: bigint): bigint {
  if (exponent < 0n) throw new FatalShellError('exponent less than 0')
  if (exponent === 0n) return 1n
  return wrap(raise(wrap(base * base), exponent / 2n) * (exponent % 2n === 1n ? base : 1n))
}

function failSyntax(): never {
  throw new FatalShellError('arithmetic syntax error')
}

function parseNumber(token: string): bigint {
  const [, prefix = '', digits = ''] = /^(\d+#|0x|0|)([\da-z]*)$/.exec(token.toLowerCase()) ?? failSyntax()
  const base = { '': 10, '0': 8, '0x': 16 }[prefix] ?? Number.parseInt(prefix, 10)
  if (base > 36) throw new UnsupportedScriptError('a base above 36')
  let value = 0n
  for (const character of digits) {
    const digit = Number.parseInt(character, base)
    if (Number.isNaN(digit)) failSyntax()
    value = wrap(value * BigInt(base) + BigInt(digit))
  }
  return value
}

/**
 * Evaluates an expression whose `$` expansions are done.
 *
 * @throws {FatalShellError} When the expression is malformed or divides by zero.
 */
export function evaluateArithmetic(run: ShellRunContext, process: Mutable<ShellProcess>, expression: string): bigint {
  let tokenCount = 0
  const evaluate = (text: string): bigint => {
    const tokens: string[] = text.match(TOKEN) ?? []
    tokenCount += tokens.length
    checkShellLimit('tokens in an arithmetic expression', tokenCount)
    consumeShellStepBudgetForText(run, text.length + tokens.length * TOKEN_COST)
    if (process.dialect === 'dash' && tokens.some((token) => /\+\+|--|\*\*|[,#]/.test(token)))
      throw new UnsupportedScriptError('++, --, **, # or a comma in the arithmetic of dash')
    // BusyBox 1.35 also evaluates the operands that C skips.
    if (process.dialect === 'ash' && /(?:\?|&&|\|\|) .*(?:\+\+|--|[/%] (?![1-9])|[^=!<>]= )/.test(tokens.join(' ')))
      throw new UnsupportedScriptError('an assignment or a division after ?, && or || in ash')
    if (process.dialect !== 'bash' && changesEarlierOperand(tokens))
      throw new UnsupportedScriptError('a change to a variable that the expression has already used')
    return tokens.length === 0 ? 0n : new ArithmeticParser(tokens, variables).parse()()
  }
  const variables: ArithmeticVariables = {
    get(name) {
      const value = readParameter(process, name)
      if (value === undefined && process.dialect === 'bash') checkUnsetVariable(run, process, name)
      if (process.dialect === 'dash' && !/^(?:[-+]?\d\w*)?$/.test(value?.trim() ?? ''))
        throw new FatalShellError(`Illegal number: ${value}`)
      // A variable's value is itself an expression.
      return evaluate(value ?? '')
    },
    set(name, value) {
      setVariable(process, name, String(wrap(value)))
      return wrap(value)
    },
  }
  try {
    return evaluate(expression)
  } catch (error) {
    // Bash skips the rest of the line, but the interpreter does not know lines.
    if (error instanceof FatalShellError && process.dialect === 'bash')
      throw new UnsupportedScriptError(`${error.message} in bash`)
    throw error
  }
}

/** In `x += x *= 2` and `x + x++`, shells differ in when they read the first `x`. */
function changesEarlierOperand(tokens: readonly string[]): boolean {
  const used = new Set<string>()
  for (const [i, token] of tokens.entries()) {
    const next = tokens[i + 1] ?? ''
    const isChanged = ASSIGNMENT.test(next) || [tokens[i - 1], next].some((each) => each === '++' || each === '--')
    if (isChanged && used.has(token)) return true
    if (token === ',') used.clear()
    if (NAME.test(token)) used.add(token)
  }
  return false
}

interface ArithmeticVariables {
  get(name: string): bigint
  set(name: string, value: bigint | boolean): bigint
}
/** Evaluation is deferred, because `&&`, `||` and `?:` skip an operand with its side effects. */
type Expression = () => bigint

class ArithmeticParser {
  private readonly tokens: string[]
  private readonly variables: ArithmeticVariables

  constructor(tokens: string[], variables: ArithmeticVariables) {
    this.tokens = tokens
    this.variables = variables
  }

  parse(): Expression {
    const expression = this.parseSequence()
    return this.tokens.length === 0 ? expression : failSyntax()
  }

  private accept(token: string): boolean {
    return this.tokens[0] === token && this.tokens.shift() !== undefined
  }

  private parseSequence(): Expression {
    const expressions = [this.parseAssignment()]
    while (this.accept(',')) expressions.push(this.parseAssignment())
    return () => expressions.reduce((_, expression) => expression(), 0n)
  }

  private parseAssignment(): Expression {
    const [name = '', token = ''] = this.tokens
    if (!NAME.test(name) || !ASSIGNMENT.test(token)) return this.parseConditional()
    this.tokens.splice(0, 2)
    const value = this.parseAssignment()
    const operator = OPERATORS.get(token.slice(0, -1))
    return () => this.variables.set(name, operator?.apply(this.variables.get(name), value()) ?? value())
  }

  private parseConditional(): Expression {
    const condition = this.parseBinary(0)
    if (!this.accept('?')) return condition
    const consequent = this.parseSequence()
    if (!this.accept(':')) failSyntax()
    const alternative = this.parseConditional()
    return () => (condition() === 0n ? alternative() : consequent())
  }

  private parseBinary(minLevel: number, left = this.parseUnary()): Expression {
    const [token = ''] = this.tokens
    const operator = OPERATORS.get(token)
    if (operator === undefined || operator.level < minLevel) return left
    this.tokens.shift()
    const right = this.parseBinary(token === '**' ? operator.level : operator.level + 1)
    return this.parseBinary(minLevel, () => {
      const value = left()
      const isDecided = token === (value === 0n ? '&&' : '||')
      return wrap(operator.apply(value, isDecided ? 0n : right()))
    })
  }

  private parseUnary(): Expression {
    const token = this.tokens.shift() ?? failSyntax()
    if (token === '(') {
      const inner = this.parseSequence()
      return this.accept(')') ? inner : failSyntax()
    }
    if (token === '++' || token === '--') return this.increment(this.tokens.shift() ?? '', token === '++' ? 1n : -1n)
    if (NAME.test(token)) return this.parseVariable(token)
    if (/^\d/.test(token)) return () => parseNumber(token)
    const operand = this.parseUnary()
    if (token === '-') return () => wrap(-operand())
    if (token === '!') return () => wrap(operand() === 0n)
    if (token === '~') return () => ~operand()
    return token === '+' ? operand : failSyntax()
  }

  private parseVariable(name: string): Expression {
    if (this.accept('++')) return () => wrap(this.increment(name, 1n)() - 1n)
    if (this.accept('--')) return () => wrap(this.increment(name, -1n)() + 1n)
    return () => this.variables.get(name)
  }

  private increment(name: string, step: bigint): Expression {
    if (!NAME.test(name)) failSyntax()
    return () => this.variables.set(name, this.variables.get(name) + step)
  }
}
