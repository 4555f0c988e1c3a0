/** Converts the words of an `unbash` tree to plain data. Brace and tilde expansion depend only on the text, and happen here. */
import type * as Bash from 'unbash'
import { parse } from 'unbash'
import { ShellSyntaxError } from './errors.ts'
import { checkShellLimit } from './limits.ts'
import type {
  ShellAssignment,
  ShellDialect,
  ShellParameterOperation,
  ShellScript,
  ShellWord,
  ShellWordPart,
  UnsupportedSyntax,
} from './syntax.ts'

export interface ParserContext {
  /** The text to which the positions in the tree refer. */
  readonly source: string
  readonly dialect: ShellDialect
  readonly depth: number
  readonly onExtension: ((syntax: string) => void) | undefined
  readonly convertScript: (script: Bash.ParsedScript, context: ParserContext) => ShellScript
}

export function descend(context: ParserContext): ParserContext {
  checkShellLimit('levels of nested syntax', context.depth + 1)
  return { ...context, depth: context.depth + 1 }
}

/** `unbash` accepts all of Bash, which other shells reject or read differently. */
export function requireDialect(
  { dialect, onExtension }: ParserContext,
  syntax: string,
  ...dialects: ShellDialect[]
): void {
  if (!dialects.includes(dialect)) throw new ShellSyntaxError(`${syntax} in ${dialect}`)
  onExtension?.(syntax)
}

export const unsupported = (detail: string): UnsupportedSyntax => ({ is: 'unsupported', detail })
export const createText = (text: string, quoted = true): ShellWordPart => ({ is: 'text', text, quoted })

const listParts = ({ parts, text, value, pos, end }: Bash.Word): readonly Bash.WordPart[] =>
  parts ?? [{ type: 'Literal', text, value, pos, end }]

const convertParts = (parts: readonly Bash.WordPart[], context: ParserContext, quoted = false): ShellWord =>
  parts.flatMap((part) => convertPart(part, context, quoted))

export const convertWord = (word: Bash.Word, context: ParserContext, quoted = false): ShellWord =>
  expandTildes(convertParts(listParts(word), context, quoted))

/** Returns several words for Bash's `{a,b}` and `{1..3}`. */
export function convertArgument(argument: Bash.CommandArgument, context: ParserContext): readonly ShellWord[] {
  if (argument.type === 'Assignment') {
    // The value in `export A=$B` is neither split nor matched against files.
    const { name, word } = convertAssignment(argument, context)
    return [[createText(`${name}=`), { is: 'value', word }]]
  }
  const parts = listParts(argument)
  const hasBraces = parts.some(({ type }) => type === 'BraceExpansion')
  if (hasBraces) context.onExtension?.('braces')
  if (context.dialect !== 'bash' || !hasBraces) return [convertWord(argument, context)]
  // Bash expands braces first, so `$a{b,c}` reads `$ab` and `$ac`.
  if (/\$\w+\{/.test(argument.text)) return [[unsupported('braces directly after a variable')]]
  let words: readonly ShellWord[] = [[]]
  for (const part of parts) {
    const endings = part.type === 'BraceExpansion' ? expandBraces(part.text) : [convertPart(part, context, false)]
    checkShellLimit('parts of a brace expansion', words.length * endings.length * parts.length)
    words = words.flatMap((word) => endings.map((ending) => [...word, ...ending]))
  }
  return words.map((word) => expandTildes(word))
}

function expandBraces(text: string): readonly ShellWord[] {
  const inner = text.slice(1, -1)
  if (inner.includes(',') && !/[{}$`'"\\]/.test(inner)) return inner.split(',').map(convertUnquotedText)
  const range = /^(0|-?[1-9]\d{0,14})\.\.(0|-?[1-9]\d{0,14})$/.exec(inner)
  if (range === null) return [[unsupported('this form of brace expansion')]]
  const first = Number(range[1])
  const distance = Number(range[2]) - first
  checkShellLimit('parts of a brace expansion', Math.abs(distance))
  return Array.from({ length: Math.abs(distance) + 1 }, (_, i) => [createText(String(first + i * Math.sign(distance)))])
}

export function convertAssignment(node: Bash.Assignment, context: ParserContext): ShellAssignment {
  const { name, value } = node
  if (value.type === 'ArrayValue' || node.index !== undefined) {
    requireDialect(context, 'arrays', 'bash')
    return { name, word: [unsupported('arrays')] }
  }
  const word = expandTildes(convertParts(listParts(value), context), true)
  if (!node.append) return { name, word }
  requireDialect(context, '+=', 'bash')
  return { name, word: [createVariableWithDefault(name, ''), ...word] }
}

const createVariableWithDefault = (name: string, text: string): ShellWordPart => ({
  is: 'variable',
  name,
  operation: { is: 'default', operator: '-', word: [createText(text)] },
  quoted: true,
})

/** In an assignment, a tilde is also expanded after each colon. */
function expandTildes(word: ShellWord, isAssignment = false): ShellWord {
  return word.flatMap((part, partIndex) => {
    if (part.is !== 'text' || part.quoted || !part.text.includes('~')) return [part]
    const pieces = isAssignment ? part.text.split(/(?<=:)/) : [part.text]
    return pieces.flatMap((piece, i) => {
      const [, user, rest = ''] = /^~([\w+-]*)([/:].*)?$/s.exec(piece) ?? []
      const touchesOtherPart = (i === 0 && partIndex > 0) || (rest === '' && partIndex < word.length - 1)
      if (user === undefined || touchesOtherPart) return [createText(piece, false)]
      if (user !== '') return [unsupported("another user's home directory")]
      return [createVariableWithDefault('HOME', '~'), createText(rest, false)]
    })
  })
}

/** A character after a backslash is quoted, which the `value` of a literal no longer shows. */
function convertUnquotedText(text: string): ShellWord {
  return text.split(/\\(.)/s).flatMap((piece, i) => {
    const isEscaped = i % 2 === 1
    return piece === (isEscaped ? '\n' : '') ? [] : [createText(piece, isEscaped)]
  })
}

function convertPart(part: Bash.WordPart, context: ParserContext, quoted: boolean): ShellWord {
  switch (part.type) {
    case 'Literal':
      return quoted ? [createText(part.value)] : convertUnquotedText(part.text)
    case 'SingleQuoted':
      // Within `${a:-…}` in a here-document, single quotes are ordinary characters.
      if (quoted && /[$`\\"]/.test(part.value)) return [unsupported('single quotes in this default value')]
      return [createText(quoted ? part.text : part.value)]
    case 'AnsiCQuoted':
      requireDialect(context, "$'…'", 'ash', 'bash')
      if (/\\[eEuUc?]/.test(part.text)) requireDialect(context, "this escape of $'…'", 'bash')
      return [createText(part.value)]
    case 'DoubleQuoted':
      return part.parts.length === 0 ? [createText('')] : convertParts(part.parts, context, true)
    case 'LocaleString':
      return [createText(context.dialect === 'bash' ? '' : '$'), ...convertParts(part.parts, context, true)]
    case 'Glob':
    case 'BraceExpansion':
      if (part.parts === undefined) return quoted ? [createText(part.text)] : convertUnquotedText(part.text)
      return [
        createText(part.text.slice(0, 1), quoted),
        ...convertParts(part.parts, descend(context), quoted),
        createText(part.text.slice(-1), quoted),
      ]
    case 'SimpleExpansion':
      return [{ is: 'variable', name: part.text.slice(1).replaceAll('\\\n', ''), quoted }]
    case 'ParameterExpansion':
      return [convertParameter(part, descend(context), quoted)]
    case 'CommandExpansion':
      return [convertSubstitution(part, context, quoted)]
    case 'ArithmeticExpansion':
      if (!part.text.startsWith('$((')) return [unsupported('$[…]')]
      return [convertArithmetic(part.text.slice(3, -2), context, quoted)]
    case 'ProcessSubstitution':
      return [unsupported('process substitution')]
    case 'ExtendedGlob':
      throw new ShellSyntaxError('extended patterns')
  }
}

function convertSubstitution(part: Bash.CommandExpansionPart, context: ParserContext, quoted: boolean): ShellWordPart {
  if (part.script === undefined || part.text.startsWith('${')) return unsupported('this form of command substitution')
  const script = context.convertScript(part.script, context)
  const [statement] = script
  const command = statement?.first.commands[0]
  const readsFile = command?.is === 'simple' && command.words.length === 0 && command.redirects[0]?.mode === 'read'
  if (context.dialect !== 'bash' || !readsFile || statement === undefined || script.length > 1)
    return { is: 'output', of: script, quoted }
  // Bash reads `$(<file)` as `$(cat <file)`.
  const first = { negated: false, commands: [{ ...command, words: [[createText('cat')]] }] }
  return { is: 'output', of: [{ ...statement, first }], quoted }
}

function convertParameter(part: Bash.ParameterExpansionPart, context: ParserContext, quoted: boolean): ShellWordPart {
  const { parameter, prefix, index } = part
  // StatefulSets commonly take their ordinal from this one array.
  const isMatchGroup = context.dialect === 'bash' && parameter === 'BASH_REMATCH' && /^\d+$/.test(index?.text ?? '')
  if (index !== undefined && !isMatchGroup) return unsupported('arrays')
  const name = index === undefined ? parameter : `${parameter}[${index.text}]`
  if (!/^(?:[A-Za-z_]\w*|\d+|[@*#?$!-])$/.test(parameter)) throw new ShellSyntaxError('syntax error: bad substitution')
  if (prefix === '!') requireDialect(context, 'indirect expansion', 'bash')
  const variable = { is: 'variable', name, quoted, isIndirect: prefix === '!' } as const
  if (part.operation === undefined) return prefix === '#' ? { ...variable, operation: { is: 'length' } } : variable
  const operation = convertOperation(part.operation, context, quoted)
  if (operation === undefined || prefix === '#') return unsupported(`this expansion of $${name}`)
  return { ...variable, operation }
}

function convertOperation(
  node: Bash.ParameterOperation,
  context: ParserContext,
  quoted: boolean,
): ShellParameterOperation | undefined {
  const { operator } = node
  if (node.type === 'Replace' || node.type === 'Slice') context.onExtension?.(`\${name${operator}…}`)
  switch (node.type) {
    case 'Default':
      return { is: 'default', operator, word: convertWord(node.operand, context, quoted) }
    case 'Remove':
      return { is: 'remove', operator, pattern: convertWord(node.operand, context) }
    case 'Replace':
      if (context.dialect === 'dash' || (context.dialect === 'ash' && /[#%]/.test(operator))) return undefined
      // In ash, even a quoted slash ends the pattern.
      if (context.dialect === 'ash' && /(?<!\\)\//.test(node.pattern.text)) return undefined
      return {
        is: 'replace',
        operator,
        pattern: convertWord(node.pattern, context),
        word: convertWord(node.replacement, context),
      }
    case 'Slice':
      if (context.dialect === 'dash') return undefined
      return {
        is: 'slice',
        offset: convertWord(node.offset, context, true),
        length: node.length && convertWord(node.length, context, true),
      }
    case 'CaseModification':
      return context.dialect === 'bash' && !node.operand?.text ? { is: 'case', operator } : undefined
    default:
      return undefined
  }
}

export function convertHereDocument(node: Bash.HereDoc, context: ParserContext): ShellWord {
  if (node.closing === undefined) throw new ShellSyntaxError('a here-document without an end')
  const isLiteral = node.delimiter?.quoted === true
  let { text } = node.body
  if (node.operator === '<<-') text = text.replace(isLiteral ? /^\t+/gm : /(?<!\\\n)^\t+/gm, '')
  return isLiteral ? [createText(text)] : parseExpandedText(text, context)
}

/** The expression is text until it is expanded: with `a=1+2`, `$(($a * 3))` is 7. */
export function convertArithmetic(text: string, context: ParserContext, quoted: boolean): ShellWordPart {
  const unquoted = context.dialect === 'bash' && !/\$\(|`/.test(text) ? text.replaceAll('"', '') : text
  return { is: 'arithmetic', expression: parseExpandedText(`${unquoted}\n`, context), quoted }
}

/** Parses lines in which only `$`, backquotes and backslashes are special. */
function parseExpandedText(text: string, context: ParserContext): ShellWord {
  const source = `<<END_OF_EXPANDED_TEXT\n${text}END_OF_EXPANDED_TEXT`
  const { commands, errors } = parse(source)
  const [document] = ((commands[0] as Bash.Statement).command as Bash.Command).redirects
  const { parts } = (document as Bash.HereDoc).body
  if (errors?.length || commands.length > 1) throw new ShellSyntaxError('syntax error: bad substitution')
  if (parts !== undefined) return convertParts(parts, descend({ ...context, source }), true)
  return [createText(text.replace(/\\(?:([$`\\])|\n)/g, '$1'))]
}
