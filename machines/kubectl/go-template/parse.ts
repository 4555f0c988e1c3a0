/** Parses the part of Go's text/template that command lines commonly use. */
import { toNotSimulated } from '../session.ts'

export type Operand =
  | { readonly is: 'literal'; readonly value: unknown }
  | { readonly is: 'function'; readonly name: string }
  /** The name of the current value, which templates write as a dot, is empty. */
  | { readonly is: 'variable'; readonly name: string; readonly fields: readonly string[] }
  | { readonly is: 'group'; readonly pipeline: Pipeline; readonly fields: readonly string[] }
/** The result of each command is the last argument of the next. */
export type Pipeline = readonly (readonly Operand[])[]

export interface Action {
  /** `if`, `with` or `range`, or empty for an action without a body. */
  readonly keyword: string
  readonly declared: readonly string[]
  readonly pipeline: Pipeline
  readonly body: readonly TemplateNode[]
  readonly otherwise: readonly TemplateNode[]
}
export type TemplateNode = string | Action

/** Ends the command. A mistake is not told apart from a feature that only Go has. */
export function refuse(what: string): never {
  throw toNotSimulated(
    `${what} in a Go template is invalid or not simulated; use -o jsonpath, or run the real kubectl against "orrery serve"`,
  )
}

/** A dash beside the braces also consumes the white space outside them. */
const ACTION = /(?:\s*\{\{-\s|\{\{)((?:"(?:\\.|[^"\\])*"|`[^`]*`|[^"`])*?)(?:\s-\}\}\s*|\}\})/
/** A keyword needs no space before a field, as in `range.items`. */
const TOKEN = /"(?:\\.|[^"\\])*"|`[^`]*`|:=|(?:if|with|range)(?=\.)|[|(,]|\)[.\w]*|[^\s|(),:]+|\S/g

/** As in Go, another name fails even in a branch that is not taken. */
const FUNCTIONS = ['and', 'base64decode', 'eq', 'index', 'len', 'ne', 'not', 'or', 'printf', 'println']

/** Text, or the tokens of an action. */
type Part = string | string[]

export function parseGoTemplate(template: string): readonly TemplateNode[] {
  const parts = template.split(ACTION).map((text, i): Part => {
    if (i % 2 === 1) return text.match(TOKEN) ?? []
    return text.includes('{{') ? refuse('an unclosed action') : text
  })
  const { nodes, closer } = parseList(parts)
  return closer === undefined ? nodes : refuse(`an unexpected {{${closer[0]}}}`)
}

/** Consumes parts up to and including an `else` or `end`. */
function parseList(parts: Part[]): { nodes: TemplateNode[]; closer?: string[] } {
  const nodes: TemplateNode[] = []
  for (let part = parts.shift(); part !== undefined; part = parts.shift()) {
    if (typeof part === 'string') nodes.push(part)
    else if (part[0] === 'else' || part[0] === 'end') return { nodes, closer: part }
    else nodes.push(parseAction(part, parts))
  }
  return { nodes }
}

function parseAction(tokens: string[], parts: Part[]): Action {
  const hasBody = ['if', 'with', 'range'].includes(tokens[0] ?? '')
  const keyword = hasBody ? (tokens.shift() as string) : ''
  const declaration = tokens.splice(0, tokens.indexOf(':=') + 1).join(' ')
  const validDeclaration = keyword === 'range' ? /^(?:\$\w+ , )?\$\w+ :=$/ : /^\$\w+ :=$/
  if (declaration !== '' && !validDeclaration.test(declaration)) refuse(declaration)
  const head = { keyword, declared: declaration.match(/\$\w+/g) ?? [], pipeline: parsePipeline(tokens) }
  if (tokens.length > 0) refuse('an unmatched parenthesis')
  if (!hasBody) return { ...head, body: [], otherwise: [] }
  const { nodes: body, closer = [] } = parseList(parts)
  const isElseIf = keyword === 'if' && closer[0] === 'else' && closer[1] === 'if'
  if (isElseIf) return { ...head, body, otherwise: [parseAction(closer.slice(1), parts)] }
  const rest = closer.join() === 'else' ? parseList(parts) : { nodes: [], closer }
  if (rest.closer?.join() !== 'end') refuse(`{{${keyword}}} without {{end}}`)
  return { ...head, body, otherwise: rest.nodes }
}

/** Consumes tokens up to a closing parenthesis. */
function parsePipeline(tokens: string[]): Pipeline {
  const commands: Operand[][] = [[]]
  while (tokens[0] !== undefined && !tokens[0].startsWith(')')) {
    const token = tokens.shift() as string
    if (token === '|') commands.push([])
    else commands.at(-1)?.push(parseOperand(token, tokens))
  }
  return commands.some(({ length }) => length === 0) ? refuse('an empty command') : commands
}

function parseOperand(token: string, rest: string[]): Operand {
  if (token === '(') {
    const pipeline = parsePipeline(rest)
    const closer = rest.shift() ?? refuse('an unmatched parenthesis')
    return { is: 'group', pipeline, fields: closer.split('.').slice(1) }
  }
  if (token.startsWith('`')) return { is: 'literal', value: token.slice(1, -1) }
  const isJson = /^(?:true|false|0|-?[1-9]\d{0,14}|"(?:\\[nrt"\\]|[^"\\\p{Cc}])*")$/u.test(token)
  if (isJson) return { is: 'literal', value: JSON.parse(token) }
  if (FUNCTIONS.includes(token)) return { is: 'function', name: token }
  if (token === '.') return { is: 'variable', name: '', fields: [] }
  if (!/^(?:\$\w*)?(?:\.[a-z_]\w*)*$/i.test(token)) refuse(token)
  const [name = '', ...fields] = token.split('.')
  return { is: 'variable', name, fields }
}
