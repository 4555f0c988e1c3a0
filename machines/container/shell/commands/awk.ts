/** `awk`, for programs that print fields of selected lines. */
import { checkShellLimit, consumeShellStepBudgetForText } from '../limits.ts'
import { compileShellPattern, findPatternMatches, translateShellPattern } from '../patterns.ts'
import { assumeBusyBox, splitLines } from './command.ts'
import { defineTool, refuse, stringOption } from './tool.ts'
import { forEachInput, getText, printLines } from './tool-io.ts'

const PROGRAM = /^(?:\/([^/\\]+)\/|NR *(==|>) *(\d+))? *\{ *print\b([^{};]*)(?:; *)?\}$/
const ITEM = /\$(?:\d+|NF)|"[^"\\]*"|,/g

export const awkTool = defineTool({
  options: { separator: stringOption('-F') },
  optionPosition: 'first',
  minOperands: 1,
  maxSimulatedOperands: 2,
  syntax: '`{print …}` with fields and strings, optionally after `/PATTERN/`, `NR==N` or `NR>N`',
  streams: ({ operands }) => (operands.length > 1 || operands[0]?.includes('NR') ? undefined : 'lines'),
  run(invocation) {
    const { run, options } = invocation
    const { separator = ' ' } = options
    const [program = '', ...names] = invocation.operands
    checkShellLimit('characters in a pattern', program.length)
    const [, source, comparison, lineNumber, list = ''] = PROGRAM.exec(program.trim()) ?? refuse(invocation, program)
    if (list.replace(ITEM, '').trim() !== '' || /(?:^|,) *,|, *$/.test(list)) refuse(invocation, program)
    if (separator.length !== 1) refuse(invocation, `-F '${separator}'`)
    if (names[0]?.includes('=')) refuse(invocation, names[0])
    const pattern =
      source && (compileShellPattern(run, translateShellPattern(source, 'extended')) ?? refuse(invocation, program))
    const items: readonly string[] = list.match(ITEM) ?? ['$0']
    function isSelected(line: string, index: number): boolean {
      if (pattern) return findPatternMatches(run, pattern, line).next().done !== true
      return comparison === '==' ? index + 1 === Number(lineNumber) : index + 1 > Number(lineNumber ?? 0)
    }
    function format(line: string): string {
      consumeShellStepBudgetForText(run, program.length + line.length * items.length)
      if (separator === ' ' && line.includes('\r')) assumeBusyBox(invocation, 'splits at a carriage return')
      const fields = [line, ...(separator === ' ' ? (line.match(/[^ \t-\r]+/g) ?? []) : line.split(separator))]
      const evaluate = (item: string) => {
        if (item === ',') return ' '
        if (item === '$NF') return fields.at(-1)
        return item.startsWith('$') ? fields[Number(item.slice(1))] : item.slice(1, -1)
      }
      return items.map(evaluate).join('')
    }
    return forEachInput(invocation, names, (file) =>
      printLines(invocation, splitLines(getText(invocation, file)).filter(isSelected).map(format)),
    )
  },
})
