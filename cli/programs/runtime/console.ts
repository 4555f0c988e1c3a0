/** `node:console`. */
import { format, inspect } from 'node:util'
import { getUptimeMs } from './clock.ts'
import { createStandIn } from './unsupported.ts'

interface Output {
  write(text: string): unknown
}
type Outputs = { readonly stdout: Output; readonly stderr?: Output }

/** The methods are closures, because programs pass them around without their object. */
function Console(first: Output | Outputs, second?: Output): object {
  const outputs: Outputs = 'write' in first ? { stdout: first, stderr: second ?? first } : first
  const counts = new Map<string, number>()
  const startTimes = new Map<string, number>()
  let indent = ''
  const printTo =
    (stream: keyof Outputs) =>
    (...args: unknown[]) => {
      const output = outputs[stream] ?? outputs.stdout
      output.write(`${indent}${format(...args).replaceAll('\n', `\n${indent}`)}\n`)
    }
  const log = printTo('stdout')
  const error = printTo('stderr')
  const timeLog = (label = 'default', ...args: unknown[]) =>
    log('%s: %dms', label, getUptimeMs() - (startTimes.get(label) ?? Number.NaN), ...args)
  const group = (...args: unknown[]) => {
    if (args.length > 0) log(...args)
    indent += '  '
  }
  return {
    Console,
    log,
    info: log,
    debug: log,
    error,
    warn: error,
    table: createStandIn('console.table'),
    dir: (value: unknown, options = {}) => log('%s', inspect(value, options)),
    trace: (...args: unknown[]) => error(new Error(format(...args)).stack?.replace('Error', 'Trace')),
    assert: (value: unknown, ...args: unknown[]) =>
      value ? undefined : error(args.length === 0 ? 'Assertion failed' : `Assertion failed: ${format(...args)}`),
    count: (label = 'default') => log('%s: %d', label, counts.set(label, (counts.get(label) ?? 0) + 1).get(label)),
    countReset: (label = 'default') => void counts.delete(label),
    time: (label = 'default') => void startTimes.set(label, getUptimeMs()),
    timeLog,
    timeEnd: (label?: string) => timeLog(label),
    group,
    groupCollapsed: group,
    groupEnd: () => void (indent = indent.slice(2)),
    clear() {},
  }
}

export const console = Console(process)
