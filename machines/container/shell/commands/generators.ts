/** Programs whose output can be endless. They write it all at once, so it is truncated. */
import { SIGPIPE_EXIT_CODE } from '../errors.ts'
import { consumeShellStepBudgetForText, SHELL_LIMITS } from '../limits.ts'
import { recordShellSimulationGap } from '../process.ts'
import { isShellOutputCaptured } from '../unknown.ts'
import { type ShellCommandInvocation, writeStdout } from './command.ts'
import { booleanOption, defineTool, failArgument, refuse, stringOption, type Tools } from './tool.ts'

const PIPE_BUFFER_SIZE = 65_536

export const generatorTools: Tools = {
  seq: defineTool({
    options: { equalWidth: booleanOption('-w'), separator: stringOption('-s') },
    optionPosition: 'first',
    minOperands: 1,
    maxOperands: 3,
    syntax: 'Counts only in integers.',
    run(invocation) {
      const { options, operands } = invocation
      const { separator = '\n' } = options
      const invalid = operands.find((word) => Number.isNaN(Number(word)) && !/^[-+]?(?:inf|nan|0x)/i.test(word))
      if (invalid !== undefined) failArgument(invocation, `invalid number '${invalid}'`)
      const integer = options.equalWidth ? /^\d{1,15}$/ : /^-?\d{1,15}$/
      const numbers = operands.map((word) => (integer.test(word) ? Number(word) : refuse(invocation, `'${word}'`)))
      const last = numbers.pop() as number
      const [first = 1, step = 1] = numbers
      const width = options.equalWidth ? Math.max(...operands.map(({ length }) => length)) : 0
      const isPastEnd = (value: number) => (step < 0 ? value < last : value > last)
      generate(invocation, SHELL_LIMITS['characters of generated output'], (i) => {
        const value = first + i * step
        if (isPastEnd(value)) return undefined
        return String(value).padStart(width, '0') + (isPastEnd(value + step) ? '\n' : separator)
      })
      return 0
    },
  }),
  yes: defineTool({
    options: {},
    optionPosition: 'nowhere',
    run(invocation) {
      const { process, operands } = invocation
      const line = `${operands.length > 0 ? operands.join(' ') : 'y'}\n`
      if (process.out.to !== 'nothing') generate(invocation, PIPE_BUFFER_SIZE, () => line)
      return isShellOutputCaptured(process) ? SIGPIPE_EXIT_CODE : { on: 'forever' }
    },
  }),
}

function generate(
  invocation: ShellCommandInvocation,
  maxLength: number,
  lineAt: (index: number) => string | undefined,
): void {
  const { run, process, argv } = invocation
  const lines: string[] = []
  let length = 0
  for (let line = lineAt(0); line !== undefined; line = lineAt(lines.length)) {
    if (length >= maxLength) {
      recordShellSimulationGap(run, 'shell-limit', `output of ${argv[0]} truncated to ${maxLength} characters`)
      break
    }
    lines.push(line)
    length += line.length
  }
  consumeShellStepBudgetForText(run, length)
  for (const text of process.out.to === 'log' ? lines : [lines.join('')]) writeStdout(invocation, text)
}
