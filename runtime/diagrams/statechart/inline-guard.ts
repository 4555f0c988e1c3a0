/** Reads the condition of an unnamed guard from its source text. */

const MAX_CONDITION_LENGTH = 60
const STRING = /("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`(?:\\.|[^`\\])*`)/
const STRING_OR_COMMENT = new RegExp(String.raw`${STRING.source}|(?<!\\)(?://.*|/\*[^]*?\*/)`, 'g')
/** An arrow function, a function expression or a method. */
const FUNCTION = /^(?<parameters>[\w$]+(?= ?=>)|[\w$ ]*\([^()]*\)) ?(?:=>)? ?(?<body>.*)$/
const ONLY_RETURN = /^\{ ?return\b ?(?<expression>[^;]*?);? ?\}$/
/** The object through which Vitest, esbuild or Babel reads an imported name. */
const MODULE_OBJECT = /(?<![\w$.])(__vi\w+_\d+__|import_\w+|_[a-zA-Z]\w*)\.(?!default\b)/g

/**
 * Returns `kilos > 30` for `({ context }) => context.kilos > 30`. Returns undefined unless the function consists of
 * one short expression.
 */
export function readGuardCondition(source: string): string | undefined {
  const line = source.replaceAll(STRING_OR_COMMENT, (_, text = ' ') => text).replaceAll(/\s+/g, ' ')
  const { parameters = '', body = '' } = FUNCTION.exec(line)?.groups ?? {}
  const expression = body.startsWith('{') ? ONLY_RETURN.exec(body)?.groups?.['expression'] : body
  if (!expression) return undefined
  const code = mapCode(expression, (part) => undoTranspilation(part, parameters))
  const condition = removeContextPrefix(code, parameters).trim()
  return condition.length <= MAX_CONDITION_LENGTH ? condition : undefined
}

/** Edits the parts of an expression that are outside its strings. */
const mapCode = (expression: string, edit: (code: string) => string): string =>
  expression
    .split(STRING)
    .map((part, i) => (i % 2 === 0 ? edit(part) : part))
    .join('')

function undoTranspilation(code: string, parameters: string): string {
  return code
    .replaceAll(/(?<![\w$)\]])\(0, ?([\w$.]+)\)(?=\()/g, '$1')
    .replaceAll(MODULE_OBJECT, (match, name: string) => (parameters.includes(name) ? match : ''))
    .replaceAll(/\bvoid 0\b/g, 'undefined')
}

/** A field keeps its `context.` if a variable has the same name, or `context.id === id` would become `id === id`. */
function removeContextPrefix(expression: string, parameters: string): string {
  const contextName = /\bcontext: ?(\w+)/.exec(parameters)?.[1] ?? 'context'
  const field = new RegExp(String.raw`(?<![\w$.])${contextName}\??\.([\w$]+)`, 'g')
  const variables = new Set(
    expression
      .replaceAll(STRING_OR_COMMENT, ' ')
      .replaceAll('...', ' ')
      .match(/(?<![\w$.])[\w$]+/g),
  )
  return mapCode(expression, (code) =>
    code.replaceAll(field, (match, name: string) => (variables.has(name) ? match : name)),
  )
}
