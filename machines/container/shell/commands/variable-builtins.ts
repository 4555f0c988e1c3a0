/** The builtins that change variables, positional parameters and shell options. */

import { evaluateArithmetic } from '../arithmetic.ts'
import { assumeDialect } from '../dialect.ts'
import { FatalShellError } from '../errors.ts'
import { checkShellLimit, consumeShellStepBudgetForText, UnsupportedScriptError } from '../limits.ts'
import { parseShellArguments } from '../options.ts'
import type { Mutable, ShellProcess } from '../process.ts'
import {
  exportVariable,
  failSpecialBuiltin,
  getVariable,
  isVariableName,
  saveVariable,
  setVariable,
  withEntry,
} from '../variables.ts'
import { booleanOption, defineTool, type ToolInvocation, type Tools } from './tool.ts'

/** The options that work only on the command line of a shell. */
const STARTUP_OPTIONS = ['command', 'interactive', 'login', 'noexec', 'noprofile', 'norc', 'stdin']

export const VARIABLE_BUILTINS: Tools = {
  export: defineTool({
    options: { remove: booleanOption('-n') },
    optionPosition: 'first',
    run(invocation) {
      const { process, options } = invocation
      if (options.remove && process.dialect === 'dash') throw new FatalShellError('export: Illegal option -n')
      for (const { name, value } of parseDeclarations(invocation)) {
        if (value !== undefined) setVariable(process, name, value)
        exportVariable(process, name, !options.remove)
      }
      return 0
    },
  }),
  readonly: defineTool({
    options: {},
    run(invocation) {
      const { process } = invocation
      for (const { name, value } of parseDeclarations(invocation)) {
        if (value !== undefined) setVariable(process, name, value)
        process.readonlyNames = [...new Set([...process.readonlyNames, name])]
      }
      return 0
    },
  }),
  local: defineTool({
    options: {},
    run(invocation) {
      const { process } = invocation
      if (process.functionName === undefined) failSpecialBuiltin(process, 'local: not in a function')
      for (const { name, value } of parseDeclarations(invocation)) declareLocal(process, name, value)
      return 0
    },
  }),
  unset: defineTool({
    options: { functions: booleanOption('-f'), variables: booleanOption('-v') },
    optionPosition: 'first',
    run({ process, options, operands }) {
      for (const name of operands) {
        const fallsBack = process.dialect === 'bash' && !options.variables && getVariable(process, name) === undefined
        if (options.functions || (fallsBack && Object.hasOwn(process.functions, name)))
          process.functions = withEntry(process.functions, name, undefined)
        else setVariable(process, name, undefined)
      }
      return 0
    },
  }),
  set: defineTool({
    options: {},
    optionPosition: 'nowhere',
    run({ run, process, operands: words }) {
      if (words.length === 0) throw new UnsupportedScriptError('set without arguments')
      const { options, operands } = parseShellArguments(words, process.dialect, process.options)
      const refused = options.find((name) => STARTUP_OPTIONS.includes(name) && !process.options.includes(name))
      if (refused !== undefined) throw new UnsupportedScriptError(`set with the option ${refused}`)
      if (words.includes('pipefail')) assumeDialect(run, process.dialect, 'pipefail')
      process.options = options
      if (operands.length > 0 || words.includes('--'))
        process.parameters = [...process.parameters.slice(0, 1), ...operands]
      return 0
    },
  }),
  shift: defineTool({
    options: {},
    run({ process, operands: [operand = '1'] }) {
      const count = parseCount(process, operand)
      if (count >= process.parameters.length)
        return process.dialect === 'dash' ? failSpecialBuiltin(process, "shift: can't shift that many") : 1
      process.parameters = process.parameters.toSpliced(1, count)
      return 0
    },
  }),
  let: defineTool({
    options: {},
    optionPosition: 'nowhere',
    run(invocation) {
      const { run, process, operands } = invocation
      if (process.dialect === 'dash') throw new UnsupportedScriptError('let in dash')
      assumeDialect(run, process.dialect, 'let')
      if (operands.length === 0) throw new FatalShellError('expression expected')
      const values = operands.map((expression) => evaluateArithmetic(run, process, expression))
      return values.at(-1) === 0n ? 1 : 0
    },
  }),
}

/** Parses the operand of a builtin such as `exit` or `shift`. Only Bash accepts a negative number. */
export function parseCount(process: ShellProcess, text: string): number {
  const pattern = process.dialect === 'bash' ? /^-?\d{1,9}$/ : /^\d{1,9}$/
  return pattern.test(text) ? Number(text) : failSpecialBuiltin(process, `Illegal number: ${text}`)
}

/** Reads operands of the form `NAME` or `NAME=value`. */
function parseDeclarations({ run, process, argv, operands }: Omit<ToolInvocation, 'options'>) {
  if (operands.length === 0 || operands.includes('-')) throw new UnsupportedScriptError(`${argv[0]} without a name`)
  // Names without a value are not counted with the variables.
  const nameCount = process.readonlyNames.length + process.unsetExports.length + operands.length
  checkShellLimit('variables', nameCount)
  consumeShellStepBudgetForText(run, nameCount * operands.length)
  return operands.map((operand) => {
    const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(operand) ?? []
    if (!isVariableName(name)) failSpecialBuiltin(process, `${argv[0]}: ${name}: bad variable name`)
    return { name, value }
  })
}

function declareLocal(process: Mutable<ShellProcess>, name: string, value: string | undefined): void {
  const depth = process.frames.findLastIndex((frame) => frame.is === 'call' && 'functionName' in frame.caller)
  // A subshell of the function has no such frame, and nothing to restore.
  const call = process.frames[depth]
  const isNew = call?.is !== 'call' || !call.saved.some((variable) => variable.name === name)
  if (isNew && call?.is === 'call')
    process.frames = process.frames.with(depth, { ...call, saved: [...call.saved, saveVariable(process, name)] })
  const { isExported } = saveVariable(process, name)
  // In dash, a local variable starts with the outer value.
  if (value !== undefined || (isNew && process.dialect !== 'dash')) setVariable(process, name, value)
  if (isExported) exportVariable(process, name)
}
