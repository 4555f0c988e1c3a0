/**
 * Evaluates the selectors of Calico's policies, such as `app == 'db' && !has(canary)`. The grammar is that of
 * `libcalico-go/lib/selector` in projectcalico/calico, with all of its operators.
 */

type Labels = Readonly<Record<string, string>>

const STRING = String.raw`'[^']*'|"[^"]*"`
const KEY = String.raw`[\w./-]+`
const COMPARISON = new RegExp(
  String.raw`(${KEY})\s*(==|!=|(?<=\s)(?:contains|starts\s*with|ends\s*with))\s*(${STRING})`,
  'y',
)
const SET_ITEMS = String.raw`(?:(?:${STRING})\s*(?:,\s*|(?=\})))*`
const MEMBERSHIP = new RegExp(String.raw`(${KEY})\s+(not\s*)?in\s*\{\s*(${SET_ITEMS})\}`, 'y')
const EXISTENCE = new RegExp(String.raw`has\(\s*(${KEY})\s*\)`, 'y')
const MAX_DEPTH = 100

const unquote = (text: string): string => text.slice(1, -1)

function compare(value: string | undefined, operator: string, operand: string): boolean {
  if (operator === '!=') return value !== operand
  if (value === undefined) return false
  if (operator === '==') return value === operand
  if (operator === 'contains') return value.includes(operand)
  return operator.startsWith('starts') ? value.startsWith(operand) : value.endsWith(operand)
}

/** Evaluates while it parses. `!` binds more tightly than `&&`, and `&&` more tightly than `||`. */
class SelectorReader {
  private rest: string
  private readonly labels: ReadonlyMap<string, string>
  private isValid = true

  constructor(selector: string, labels: Labels) {
    this.rest = selector.trim()
    this.labels = new Map(Object.entries(labels))
  }

  matches(): boolean {
    const result = this.rest === '' || this.readAlternatives(0)
    return result && this.isValid && this.rest === ''
  }

  private take(pattern: RegExp): string[] | undefined {
    pattern.lastIndex = 0
    const match = pattern.exec(this.rest)
    if (match === null) return undefined
    this.rest = this.rest.slice(match[0].length).trimStart()
    return match.slice(1)
  }

  private readAlternatives(depth: number): boolean {
    let result = this.readConjunction(depth)
    while (this.take(/\|\|/y)) result = this.readConjunction(depth) || result
    return result
  }

  private readConjunction(depth: number): boolean {
    let result = this.readOperand(depth)
    while (this.take(/&&/y)) result = this.readOperand(depth) && result
    return result
  }

  private readOperand(depth: number): boolean {
    if (depth > MAX_DEPTH) return this.fail()
    if (this.take(/!/y)) return !this.readOperand(depth + 1)
    if (this.take(/\(/y)) {
      const result = this.readAlternatives(depth + 1)
      return this.take(/\)/y) ? result : this.fail()
    }
    if (this.take(/all\(\s*\)/y)) return true
    // In a `namespaceSelector`, `global()` stands for the resources outside all namespaces, and no pod is one of those.
    if (this.take(/global\(\s*\)/y)) return false
    return this.readLabelTest()
  }

  private readLabelTest(): boolean {
    const existence = this.take(EXISTENCE)
    if (existence !== undefined) return this.labels.has(existence[0] ?? '')
    const comparison = this.take(COMPARISON)
    if (comparison !== undefined) {
      const [key = '', operator = '', operand = ''] = comparison
      return compare(this.labels.get(key), operator, unquote(operand))
    }
    const membership = this.take(MEMBERSHIP)
    if (membership === undefined) return this.fail()
    const [key = '', negation, list = ''] = membership
    const isMember = (list.match(new RegExp(STRING, 'g')) ?? []).some((each) => unquote(each) === this.labels.get(key))
    return negation === undefined ? isMember : !isMember
  }

  private fail(): false {
    this.isValid = false
    return false
  }
}

/** An empty selector matches all labels, and a malformed one matches none. */
export const matchesCalicoSelector = (selector: string, labels: Labels): boolean =>
  new SelectorReader(selector, labels).matches()
