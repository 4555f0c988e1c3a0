/** `dd`, which copies in blocks, and holds a block in memory. */

import { isContentKnown } from '../../file-content.ts'
import type { FileEntry } from '../../files.ts'
import { MEMORY_ALLOCATION_MS } from '../../usage.ts'
import { isBusyBoxImage } from '../dialect.ts'
import { isSinkFull, NO_SPACE } from '../process.ts'
import { assumeBusyBox, failShellCommand, type ShellCommandOutcome } from './command.ts'
import { defineTool, failArgument, refuse, type ToolInvocation } from './tool.ts'
import {
  describeOpenFailure,
  forEachInput,
  getByteSize,
  isEndlessDevice,
  openOutput,
  parseCount,
  sliceBytes,
  sliceFile,
  writeFileToSink,
  writeStderr,
} from './tool-io.ts'

type Operands = ReadonlyMap<string, string>

/** A read from a pipe returns at most this much, however large the block is. */
const PIPE_CAPACITY_BYTES = 65_536

function parseOperands(invocation: ToolInvocation): Operands {
  const operands = new Map<string, string>()
  for (const operand of invocation.operands) {
    if (!/^(?:[io]f|[ioc]?bs|count|skip|[io]?seek|status|conv|[io]flag)=/.test(operand))
      failArgument(invocation, `unrecognized operand '${operand}'`)
    if (!/^(?:[io]f|[io]?bs|count)=|^(?:status=none|conv=fsync|oflag=direct)$/.test(operand))
      refuse(invocation, operand)
    operands.set(operand.slice(0, operand.indexOf('=')), operand.slice(operand.indexOf('=') + 1))
  }
  // In BusyBox the last of these operands counts, and in GNU's dd always `bs`.
  if (operands.has('bs') && (operands.has('ibs') || operands.has('obs'))) refuse(invocation, 'bs with ibs or obs')
  return operands
}

/** Unlike `head`, no `dd` takes `1m`. Only GNU's takes `1MiB`. */
function parseNumber(invocation: ToolInvocation, text: string): number {
  const hasBinaryUnit = /^\d+[KMG]iB$/.test(text)
  if (text.endsWith('m') || (hasBinaryUnit && isBusyBoxImage(invocation.run.image)))
    failArgument(invocation, `invalid number '${text}'`)
  return parseCount(invocation, hasBinaryUnit ? text.slice(0, -'iB'.length) : text)
}

const parseBlockSize = (invocation: ToolInvocation, operands: Operands, name: 'ibs' | 'obs'): number =>
  parseNumber(invocation, operands.get('bs') ?? operands.get(name) ?? '512') ||
  failArgument(invocation, "invalid number '0'")

const formatRecords = (size: number, blockSize: number): string =>
  `${Math.floor(size / blockSize)}+${Math.sign(size % blockSize)} records`

/** Linux gives memory only to the pages that are written, so a buffer takes no more than the `size` that is copied. */
function exhaustsMemory(invocation: ToolInvocation, operands: Operands, size: number): boolean {
  const { run, process } = invocation
  const { memoryLimitBytes = Infinity } = run.settings
  const inputBlock = parseBlockSize(invocation, operands, 'ibs')
  const outputBlock = parseBlockSize(invocation, operands, 'obs')
  const readsPipe = !operands.has('if') && process.input.file === undefined
  const inputBytes = Math.min(inputBlock, size, readsPipe ? PIPE_CAPACITY_BYTES : Infinity)
  if (inputBytes >= memoryLimitBytes) return true
  if (operands.has('bs') || inputBytes + Math.min(outputBlock, size) < memoryLimitBytes) return false
  if (inputBlock === outputBlock) assumeBusyBox(invocation, 'has one buffer if ibs and obs are equal')
  return inputBlock !== outputBlock
}

function runDd(invocation: ToolInvocation): ShellCommandOutcome {
  const { run } = invocation
  const operands = parseOperands(invocation)
  const source = operands.get('if') ?? '-'
  const target = operands.get('of') ?? '/dev/stdout'
  if (source === target) refuse(invocation, 'from a file to itself')
  const inputBlock = parseBlockSize(invocation, operands, 'ibs')
  const outputBlock = parseBlockSize(invocation, operands, 'obs')
  const count = operands.get('count')
  const maxSize = count === undefined ? Infinity : parseNumber(invocation, count) * inputBlock
  let input: FileEntry = { kind: 'file', content: '', size: Infinity }
  if (!isEndlessDevice(source)) {
    if (source.startsWith('/dev/') && source !== '/dev/null') refuse(invocation, `from ${source}`)
    const read = (file: FileEntry) => {
      input = file
    }
    if (forEachInput(invocation, [source], read, describeOpenFailure) > 0) return 1
  }
  const size = Math.min(getByteSize(input), maxSize)
  const sink = openOutput(invocation, target)
  if (typeof sink === 'string') return failShellCommand(invocation, `can't open '${target}': ${sink}`)
  if (exhaustsMemory(invocation, operands, size)) return { on: 'memory', until: run.now + MEMORY_ALLOCATION_MS }
  if (size > 0 && isSinkFull(run, sink)) {
    failShellCommand(invocation, `error writing '${operands.get('of') ?? 'standard output'}': ${NO_SPACE}`)
    const readSize = Math.min(size, Math.ceil(outputBlock / inputBlock) * inputBlock)
    if (!operands.has('status')) writeStderr(invocation, `${formatRecords(readSize, inputBlock)} in\n0+0 records out\n`)
    return 1
  }
  if (size === Infinity) return sink.to === 'nothing' ? { on: 'forever' } : refuse(invocation, 'without an end')
  const output: FileEntry = isContentKnown(input)
    ? sliceFile(invocation, input, 0, size)
    : { kind: 'file', content: sliceBytes(invocation, input.content, 0, size), size }
  writeFileToSink(invocation, output, sink)
  if (!operands.has('status'))
    writeStderr(invocation, `${formatRecords(size, inputBlock)} in\n${formatRecords(size, outputBlock)} out\n`)
  return 0
}

export const ddTool = defineTool({
  options: {},
  syntax:
    'The operands `if`, `of`, `bs`, `ibs`, `obs`, `count`, `status=none`, `conv=fsync`, `oflag=direct`. The part of a block that it fills counts towards the memory limit.',
  stopsEarly: ({ operands }) => operands.some((word) => word.startsWith('count=')),
  run: runDd,
})
