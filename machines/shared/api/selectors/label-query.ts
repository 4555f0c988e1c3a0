/** Parses label selector strings (k8s.io/apimachinery/pkg/labels). */

import { compareStrings } from '#base/collections/compare'
import { validateLabelValue, validateQualifiedName } from '../validation/common/formats.ts'
import {
  type LabelRequirement,
  type Labels,
  matchesLabelRequirements,
  parseInt64,
  type SelectorOperator,
  type SelectorParseResult,
} from './requirement.ts'

export interface ParsedLabelSelector {
  readonly requirements: readonly LabelRequirement[]
  readonly matches: (labels: Labels | undefined) => boolean
}

/** Parses a selector such as `app=web,tier in (a,b),!legacy` into requirements sorted by key (`labels.Parse`). */
export function parseLabelSelector(text: string): SelectorParseResult<ParsedLabelSelector> {
  const parser = new LabelParser(tokenize(text))
  const requirements = parser.parse()
  if (typeof requirements === 'string') return { error: requirements }
  const sorted = [...requirements].sort((a, b) => compareStrings(a.key, b.key))
  return { value: { requirements: sorted, matches: (labels) => matchesLabelRequirements(sorted, labels) } }
}

type Token = 'identifier' | 'in' | 'notin' | ')' | '(' | ',' | '!' | '=' | '==' | '!=' | '>' | '<' | 'end' | 'error'
type ScannedToken = readonly [token: Token, literal: string]
const SYMBOLS: ReadonlySet<string> = new Set([')', '(', ',', '!', '=', '==', '!=', '>', '<'])

function tokenize(text: string): readonly ScannedToken[] {
  const tokens: ScannedToken[] = []
  let position = 0
  while (position < text.length) {
    const ch = text[position] as string
    if (/[ \t\r\n]/.test(ch)) {
      position++
      continue
    }
    const [token, literal] = /[=!(),><]/.test(ch) ? scanSymbol(text, position) : scanWord(text, position)
    tokens.push([token, literal])
    position += literal.length
  }
  return [...tokens, ['end', '']]
}

function scanSymbol(text: string, position: number): ScannedToken {
  const twoChars = text.slice(position, position + 2)
  const literal = SYMBOLS.has(twoChars) ? twoChars : (text[position] as string)
  return [literal as Token, literal]
}

function scanWord(text: string, position: number): ScannedToken {
  const literal = /^[^=!(),>< \t\r\n]+/.exec(text.slice(position))?.[0] ?? ''
  return [literal === 'in' || literal === 'notin' ? literal : 'identifier', literal]
}

const BINARY_OPERATORS: Readonly<Record<string, SelectorOperator>> = {
  in: 'In',
  notin: 'NotIn',
  '=': 'In',
  '==': 'In',
  '!=': 'NotIn',
  '>': 'Gt',
  '<': 'Lt',
}

/** A recursive descent parser modelled on `labels.Parser`. Methods return a string to report an error. */
class LabelParser {
  private readonly tokens: readonly ScannedToken[]
  private position = 0

  constructor(tokens: readonly ScannedToken[]) {
    this.tokens = tokens
  }

  parse(): readonly LabelRequirement[] | string {
    const requirements: LabelRequirement[] = []
    for (;;) {
      const [token, literal] = this.lookahead()
      if (token === 'end') return requirements
      if (token !== 'identifier' && token !== '!')
        return `found '${literal}', expected: !, identifier, or 'end of string'`
      const requirement = this.parseRequirement()
      if (typeof requirement === 'string') return `unable to parse requirement: ${requirement}`
      requirements.push(requirement)
      const [next, nextLiteral] = this.consume()
      if (next === 'end') return requirements
      if (next !== ',') return `found '${nextLiteral}', expected: ',' or 'end of string'`
      const [after, afterLiteral] = this.lookahead()
      if (after !== 'identifier' && after !== '!') return `found '${afterLiteral}', expected: identifier after ','`
    }
  }

  private parseRequirement(): LabelRequirement | string {
    let [token, key] = this.consume()
    const negated = token === '!'
    if (negated) [token, key] = this.consume()
    if (token !== 'identifier') return `found '${key}', expected: identifier`
    const errors = validateQualifiedName(key)
    if (errors.length > 0) return `<nil>: Invalid value: ${JSON.stringify(key)}: ${errors.join('; ')}`
    if (negated) return { key, operator: 'DoesNotExist', values: [] }
    const [next] = this.lookahead()
    if (next === 'end' || next === ',') return { key, operator: 'Exists', values: [] }
    return this.parseComparison(key)
  }

  private parseComparison(key: string): LabelRequirement | string {
    const [token, literal] = this.consume(false)
    const operator = BINARY_OPERATORS[token]
    if (operator === undefined) return `found '${literal}', expected: in, notin, =, ==, !=, gt, lt`
    const values = token === 'in' || token === 'notin' ? this.parseValues() : this.parseExactValue()
    return typeof values === 'string' ? values : validateRequirement({ key, operator, values })
  }

  private parseExactValue(): readonly string[] | string {
    const [token] = this.lookahead()
    if (token === 'end' || token === ',') return ['']
    const [taken, literal] = this.consume()
    return taken === 'identifier' ? [literal] : `found '${literal}', expected: identifier`
  }

  private parseValues(): readonly string[] | string {
    const [token, literal] = this.consume()
    if (token !== '(') return `found '${literal}' expected: '('`
    const [next, nextLiteral] = this.lookahead()
    if (next === ')') {
      this.consume()
      return ['']
    }
    if (next !== 'identifier' && next !== ',') return `found '${nextLiteral}', expected: ',', ')' or identifier`
    const values = this.parseIdentifiers()
    if (typeof values === 'string') return values
    return this.consume()[0] === ')' ? [...new Set(values)].sort() : `found '${nextLiteral}', expected: ')'`
  }

  private parseIdentifiers(): readonly string[] | string {
    const values: string[] = []
    for (;;) {
      const [token, literal] = this.consume()
      const [next, nextLiteral] = this.lookahead()
      if (token === 'identifier') {
        values.push(literal)
        if (next === ')') return values
        if (next !== ',') return `found '${nextLiteral}', expected: ',' or ')'`
      } else if (token === ',') {
        if (values.length === 0) values.push('')
        if (next === ')') return [...values, '']
        if (next === ',') {
          this.consume()
          values.push('')
        }
      } else return `found '${literal}', expected: ',', or identifier`
    }
  }

  /** In a value position, `in` and `notin` are ordinary identifiers. */
  private lookahead(asValue = true): ScannedToken {
    const [token, literal] = this.tokens[this.position] ?? ['end', '']
    return asValue && (token === 'in' || token === 'notin') ? ['identifier', literal] : [token, literal]
  }

  private consume(asValue = true): ScannedToken {
    const taken = this.lookahead(asValue)
    this.position++
    return taken
  }
}

/** Validates a requirement's values (`labels.NewRequirement`). */
function validateRequirement(requirement: LabelRequirement): LabelRequirement | string {
  const { key, operator, values } = requirement
  if ((operator === 'Gt' || operator === 'Lt') && parseInt64(values[0] ?? '') === undefined) {
    return `values[0]: Invalid value: ${JSON.stringify(values[0])}: for 'Gt', 'Lt' operators, the value must be an integer`
  }
  for (const [i, value] of values.entries()) {
    const errors = validateLabelValue(value)
    if (errors.length > 0) {
      return `values[${i}][${key}]: Invalid value: ${JSON.stringify(value)}: ${errors.join('; ')}`
    }
  }
  return requirement
}
