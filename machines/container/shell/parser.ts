/** Parses a script with `unbash`, and converts its lazy tree to the plain data of `syntax.ts`. */

import type * as Bash from 'unbash'
import { parse } from 'unbash'
import { ShellSyntaxError } from './errors.ts'
import { checkShellLimit } from './limits.ts'
import {
  convertArgument,
  convertArithmetic,
  convertAssignment,
  convertHereDocument,
  convertWord,
  createText,
  descend,
  type ParserContext,
  requireDialect,
  unsupported,
} from './parser-words.ts'
import type {
  ShellAndOrList,
  ShellCommand,
  ShellDialect,
  ShellPipeline,
  ShellRedirect,
  ShellScript,
  ShellWord,
} from './syntax.ts'
import { isVariableName, SPECIAL_BUILTINS } from './variables.ts'

/**
 * @param onExtension Called for syntax that the dialect accepts, and that other shells treat differently.
 * @throws {ShellSyntaxError} When the script is malformed, or uses an extension that the dialect lacks.
 */
export function parseShellScript(
  source: string,
  dialect: ShellDialect = 'bash',
  onExtension?: (syntax: string) => void,
): ShellScript {
  checkShellLimit('characters in a script', source.length)
  return convertScript(parse(source), { source, dialect, depth: 0, onExtension, convertScript })
}

function convertScript(script: Bash.ParsedScript, context: ParserContext): ShellScript {
  // The conversion comes first, so that excessive nesting is reported as a limit.
  const converted = convertList(script, { ...context, source: script.source ?? context.source })
  const [error] = script.errors ?? []
  if (error !== undefined) throw new ShellSyntaxError(`syntax error: ${error.message}`)
  return converted
}

function convertList(list: Bash.Script | Bash.CompoundList, outer: ParserContext): ShellScript {
  const context = descend(outer)
  return list.commands.map(({ command, background = false }) => {
    if (command.type !== 'AndOr') return { first: convertPipeline(command, context), rest: [], background }
    const pipelines = command.commands.map((each) => convertPipeline(each, context))
    return { ...joinPipelines(pipelines, (i) => command.operators[i]), background }
  })
}

const joinPipelines = (
  [first, ...rest]: readonly ShellPipeline[],
  getOperator: (index: number) => string | undefined,
): ShellAndOrList => ({
  first: first as ShellPipeline,
  rest: rest.map((pipeline, i) => ({ after: getOperator(i) === '&&' ? 'success' : 'failure', pipeline })),
  background: false,
})

const toPipeline = (command: ShellCommand, negated = false): ShellPipeline => ({ negated, commands: [command] })
const toScript = (command: ShellCommand, negated = false): ShellScript => [
  { first: toPipeline(command, negated), rest: [], background: false },
]
const toGroup = (body: ShellScript): ShellCommand => ({ is: 'group', body, subshell: false })

const STDERR_TO_STDOUT: ShellRedirect = { descriptor: 2, mode: 'copy', word: [createText('1')] }

function convertPipeline(node: Bash.PipelineNode, context: ParserContext): ShellPipeline {
  if (node.type !== 'Pipeline') return toPipeline(convertCommand(node, context))
  if (node.prefixes.some(({ type }) => type === 'Time')) return toPipeline(unsupported('time'))
  if (node.operators.includes('|&')) return toPipeline(unsupported('|&'))
  if (node.commands.length === 0) throw new ShellSyntaxError('syntax error: expected a command')
  if (node.prefixes.length > 1) requireDialect(context, '! !', 'bash')
  return {
    negated: node.prefixes.length % 2 === 1,
    commands: node.commands.map((command) => convertCommand(command, context)),
  }
}

function convertCommand(node: Bash.CommandNode | Bash.CompoundList, context: ParserContext): ShellCommand {
  switch (node.type) {
    case 'Command':
      return convertSimpleCommand(node, context)
    case 'Redirected':
      return {
        is: 'redirected',
        command: convertCommand(node.command, context),
        redirects: node.redirects.flatMap((redirect) => convertRedirect(redirect, context)),
      }
    case 'BraceGroup':
    case 'Subshell':
      return { is: 'group', body: convertList(node.body, context), subshell: node.type === 'Subshell' }
    case 'If':
      return convertIf(node, context)
    case 'While':
      return {
        is: 'loop',
        condition: convertList(node.clause, context),
        continuesOnSuccess: node.kind === 'while',
        body: convertList(node.body, context),
      }
    case 'For':
      if (!isVariableName(node.name.text)) throw new ShellSyntaxError('syntax error: bad for loop variable')
      if (context.source[node.end - 1] === '}') requireDialect(context, 'for with braces', 'bash')
      return {
        is: 'for',
        name: node.name.text,
        words: node.wordlist?.flatMap((word) => convertArgument(word, context)) ?? [ALL_PARAMETERS],
        body: convertList(node.body, context),
      }
    case 'Case':
      return convertCase(node, context)
    case 'Function':
      if (!isVariableName(node.name.text) || SPECIAL_BUILTINS.has(node.name.text))
        requireDialect(context, `a function named ${node.name.text}`, 'bash')
      if (node.pos !== node.name.pos) requireDialect(context, 'function', 'ash', 'bash')
      return { is: 'function', name: node.name.value, body: toScript(convertCommand(node.body, context)) }
    case 'TestCommand':
      if (context.dialect === 'dash') return unsupported('[[ in dash')
      context.onExtension?.('[[')
      return { is: 'conditional', body: toScript(convertTest(node.expression, context)) }
    case 'ArithmeticCommand':
      return convertArithmeticCommand(node.body, context)
    case 'ArithmeticFor':
      return convertArithmeticFor(node, context)
    default:
      return unsupported(node.type.toLowerCase())
  }
}

const ALL_PARAMETERS: ShellWord = [{ is: 'variable', name: '@', quoted: true }]

function convertSimpleCommand({ name, prefix, args, redirects }: Bash.Command, context: ParserContext): ShellCommand {
  // unbash 6.0.6 drops the parenthesis of `echo (a` without an error.
  if (name !== undefined && /^[ \t]*\(/.test(context.source.slice(name.end)))
    throw new ShellSyntaxError("syntax error: unexpected token '('")
  const words = name === undefined ? args : [name, ...args]
  return {
    is: 'simple',
    assignments: prefix.filter((each) => each.type === 'Assignment').map((each) => convertAssignment(each, context)),
    words: words.flatMap((word) => convertArgument(word, context)),
    redirects: redirects.flatMap((redirect) => convertRedirect(redirect, context)),
  }
}

function convertIf(node: Bash.If, context: ParserContext): ShellCommand {
  const [next, ...elif] = node.elif
  let otherwise: ShellScript = []
  if (next !== undefined)
    otherwise = toScript(convertIf({ ...node, clause: next.clause, then: next.then, elif }, descend(context)))
  else if (node.else !== undefined) otherwise = convertList(node.else, context)
  return { is: 'if', condition: convertList(node.clause, context), then: convertList(node.then, context), otherwise }
}

function convertCase({ word, items }: Bash.Case, context: ParserContext): ShellCommand {
  if (items.some(({ terminator = ';;' }) => terminator !== ';;')) return unsupported('case with ;&')
  const arms = items.map(({ pattern, body }) => ({
    patterns: pattern.map((each) => convertWord(each, context)),
    body: convertList(body, context),
  }))
  return { is: 'case', word: convertWord(word, context), arms }
}

function convertTest(node: Bash.TestExpression, outer: ParserContext): ShellCommand {
  const context = descend(outer)
  switch (node.type) {
    case 'TestUnary':
      return { is: 'test', operator: node.operator, operands: [convertWord(node.operand, context)] }
    case 'TestBinary':
      // In ash, `[[` is an ordinary command, in whose words these characters are operators.
      if (/[<>]/.test(node.operator) || /^[^"'$]*[(|]/.test(node.right.text))
        requireDialect(context, '[[ with an unquoted (, |, < or >', 'bash')
      return {
        is: 'test',
        operator: node.operator,
        operands: [convertWord(node.left, context), convertWord(node.right, context)],
      }
    case 'TestLogical': {
      const pipelines = node.operands.map((each) => toPipeline(convertTest(each, context)))
      return toGroup([joinPipelines(pipelines, () => node.operator)])
    }
    case 'TestNot':
      return toGroup(toScript(convertTest(node.operand, context), node.negations.length % 2 === 1))
    case 'TestGroup':
      requireDialect(context, '[[ with parentheses', 'bash')
      return convertTest(node.expression, context)
  }
}

function convertArithmeticCommand(text: string, context: ParserContext): ShellCommand {
  requireDialect(context, '(( ))', 'bash')
  const operands = [[convertArithmetic(text, context, true)], [createText('0')]]
  return { is: 'conditional', body: toScript({ is: 'test', operator: '!=', operands }) }
}

function convertArithmeticFor(node: Bash.ArithmeticFor, context: ParserContext): ShellCommand {
  const convert = (expression: Bash.ArithmeticExpression | undefined): ShellCommand =>
    convertArithmeticCommand(expression ? context.source.slice(expression.pos, expression.end) : '1', context)
  const loop: ShellCommand = {
    is: 'loop',
    condition: toScript(convert(node.test)),
    continuesOnSuccess: true,
    update: toScript(convert(node.update)),
    body: convertList(node.body, context),
  }
  // The negation keeps `set -e` from ending the shell at `i=0`.
  return toGroup([...toScript(convert(node.initialize), true), ...toScript(loop)])
}

const REDIRECT_MODES = {
  '<': 'read',
  '<>': 'read-write',
  '>': 'write',
  '&>': 'write',
  '>|': 'overwrite',
  '>>': 'append',
  '&>>': 'append',
  '<&': 'copy',
  '>&': 'copy',
} as const

function convertRedirect(node: Bash.Redirection, context: ParserContext): readonly ShellRedirect[] {
  if (node.descriptor?.type === 'FileDescriptorVariable') throw new ShellSyntaxError('a named file descriptor')
  const descriptor = node.descriptor?.value ?? (node.operator.startsWith('<') ? 0 : 1)
  if (node.type === 'HereDoc') return [{ descriptor, mode: 'text', word: convertHereDocument(node, context) }]
  if (node.target === undefined) throw new ShellSyntaxError('syntax error: expected a file name')
  const word = convertWord(node.target, context)
  const { operator } = node
  if (operator === '<<<' || operator === '&>>') requireDialect(context, operator, 'bash')
  if (operator === '<<<') return [{ descriptor, mode: 'text', word: [...word, createText('\n')] }]
  const redirect = { descriptor, mode: REDIRECT_MODES[operator], word }
  if (!operator.startsWith('&')) return [redirect]
  requireDialect(context, operator, 'ash', 'bash')
  return [redirect, STDERR_TO_STDOUT]
}
