/** Tools that print their arguments: `echo`, `printf`, `basename` and `dirname`. */
import { encodeUtf8 } from '#base/encoding/base64'
import { consumeShellStepBudgetForText } from '../limits.ts'
import { assumeBusyBox, failShellCommand, findBuiltinDialect, type ShellCommandInvocation } from './command.ts'
import { defineTool, failInBusyBox, refuse, type ToolInvocation, type Tools } from './tool.ts'
import { printLines, printText, sliceBytes } from './tool-io.ts'

export const printTools: Tools = {
  echo: defineTool({
    options: {},
    optionPosition: 'nowhere',
    syntax: 'Supports `-n`, `-e` and `-E`.',
    run: runEcho,
  }),
  printf: defineTool({
    options: {},
    optionPosition: 'nowhere',
    minOperands: 1,
    failureStatus: 2,
    syntax: '`%s %b %c %d %i %u %o %x %X %f`, with flags, width and precision',
    run: runPrintf,
  }),
  basename: defineTool({
    options: {},
    optionPosition: 'first',
    minOperands: 1,
    maxOperands: 2,
    run(invocation) {
      const [path = '', suffix = ''] = invocation.operands
      const name = path.split('/').findLast(Boolean) ?? path.slice(0, 1)
      const hasSuffix = name !== suffix && name.endsWith(suffix)
      return printLines(invocation, [hasSuffix ? name.slice(0, name.length - suffix.length) : name])
    },
  }),
  dirname: defineTool({
    options: {},
    minOperands: 1,
    run(invocation) {
      if (invocation.operands.length > 1) failInBusyBox(invocation, `extra operand '${invocation.operands[1]}'`)
      const [path = ''] = invocation.operands
      const segments = path.split('/')
      const parents = segments.slice(0, segments.findLastIndex(Boolean))
      const parent = parents.slice(0, parents.findLastIndex(Boolean) + 1).join('/')
      // POSIX leaves the meaning of exactly two leading slashes to the C library.
      if (parent === '' && /^\/\/(?!\/)/.test(path)) refuse(invocation, path)
      return printLines(invocation, [parent || (path.startsWith('/') ? '/' : '.')])
    },
  }),
}

function runEcho(invocation: ToolInvocation): number {
  const dialect = findBuiltinDialect(invocation)
  const words = [...invocation.operands]
  let flags = ''
  if (dialect === 'dash') {
    // The `echo` of dash always expands escapes, and its only option is `-n`.
    flags = 'e'
    if (words[0] === '-n') flags += words.shift()
  } else {
    // Any other word that starts with a dash is text.
    while (/^-[neE]+$/.test(words[0] ?? '')) flags += words.shift()
  }
  const line = words.join(' ') + (flags.includes('n') ? '' : '\n')
  const differsFromDash = /e/i.test(flags) || /\\[abcefnrtv0-7\\]/.test(line)
  if (dialect === 'ash' && differsFromDash) assumeBusyBox(invocation, 'with -e or a backslash')
  if (!flags.includes('e')) return printText(invocation, line)
  if (flags.includes('E') || /\\[1-7xuUE]/.test(line)) assumeBusyBox(invocation, 'with this escape')
  return printText(invocation, expandEchoEscapes(invocation, line).text)
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  e: '\x1b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
}

/** Decodes one sequence such as `\n`, `\101` or `\x41`. An unknown one stands for itself. */
export function decodeEscape(invocation: ShellCommandInvocation, sequence: string): string {
  const body = sequence.slice(1)
  const code = body.startsWith('x') ? Number.parseInt(body.slice(1), 16) : Number.parseInt(body, 8)
  if (Number.isNaN(code)) return ESCAPES[body] ?? sequence
  if (code > 127) refuse(invocation, `with the byte ${sequence}`)
  return String.fromCharCode(code)
}

/** In `echo -e` and `%b`, an octal number may have an extra leading zero, and `\c` ends the output. */
function expandEchoEscapes(invocation: ShellCommandInvocation, source: string) {
  let text = ''
  for (const [token] of source.matchAll(/\\(?:0?[0-7]{1,3}|x[\da-fA-F]{1,2}|.?)|[^\\]+/gs)) {
    if (token === '\\c') return { text, endsOutput: true }
    text += token.startsWith('\\') ? decodeEscape(invocation, token) : token
  }
  return { text, endsOutput: false }
}

interface Conversion {
  readonly flags: string
  readonly width: number
  readonly precision: number | undefined
  readonly kind: string
}

const FORMAT_TOKEN = /\\(?:[0-7]{1,3}|x[\da-fA-F]{1,2}|[^%]?)|%([-+ 0]*)(\*|\d*)(?:\.(\d*))?l*(.?)|[^\\%]+/gs

/** What may not follow a `%` in any implementation, such as the end of the line in `100%\n`. */
const INVALID_CONVERSION = /^[\\\nkprvwyBDHJKM-PRT-WYZ]?$/

function runPrintf(invocation: ToolInvocation): number {
  const { operands, run } = invocation
  // bash has `printf -v`.
  if (operands[0] === '-v') refuse(invocation, '-v')
  const [format = '', ...values] = operands[0] === '--' ? operands.slice(1) : operands
  if (/^-./.test(format) && operands[0] !== '--') {
    const dialect = findBuiltinDialect(invocation)
    if (dialect === 'bash' || dialect === 'dash')
      return failShellCommand(invocation, `${format.slice(0, 2)}: invalid option`, 2)
    assumeBusyBox(invocation, 'with a format that starts with a dash')
  }
  const escaped = format.includes('%b') ? operands.join(' ') : format
  if (/\\[cxuUE"'?]/.test(escaped)) assumeBusyBox(invocation, 'with this escape')
  let output = ''
  let next = 0
  let status = 0
  const finish = () => printText(invocation, output) || status
  // The format is reused while arguments remain.
  do {
    consumeShellStepBudgetForText(run, format.length)
    for (const [token, flags = '', width, precision, kind] of format.matchAll(FORMAT_TOKEN)) {
      if (token === '\\c') return finish()
      if (kind === undefined) output += token.startsWith('\\') ? decodeEscape(invocation, token) : token
      else if (token === '%%') output += '%'
      else if (token === '%b') {
        const { text, endsOutput } = expandEchoEscapes(invocation, values[next++] ?? '')
        output += text
        if (endsOutput) return finish()
      } else {
        const conversion: Conversion = {
          flags,
          width: Number(width === '*' ? values[next++] : width),
          precision: precision === undefined ? undefined : Number(precision),
          kind,
        }
        if (INVALID_CONVERSION.test(kind)) {
          assumeBusyBox(invocation, 'exits with 1 for an invalid format')
          status = failShellCommand(invocation, `${token}: invalid format`)
          return finish()
        }
        if (!/[scdiuoxXf]/.test(kind) || !(conversion.width >= 0)) refuse(invocation, token)
        if (token.includes('l')) assumeBusyBox(invocation, 'with the length modifier l')
        consumeShellStepBudgetForText(run, conversion.width + (conversion.precision ?? 0))
        const value = values[next++]
        const text = formatValue(invocation, conversion, value)
        if (text === undefined) status = failShellCommand(invocation, `invalid number '${value}'`)
        output += text ?? formatValue(invocation, conversion, '0')
      }
    }
  } while (next > 0 && next < values.length)
  return finish()
}

/** Returns undefined for an invalid number. */
function formatValue(
  invocation: ShellCommandInvocation,
  conversion: Conversion,
  value: string | undefined,
): string | undefined {
  const { kind, flags, width, precision } = conversion
  const pad = (text: string) => {
    const spaces = ' '.repeat(Math.max(0, width - encodeUtf8(text).length))
    return flags.includes('-') ? text + spaces : spaces + text
  }
  if (kind === 's') return pad(sliceBytes(invocation, value ?? '', 0, precision))
  if (kind === 'c') return pad(sliceBytes(invocation, value || '\0', 0, 1))
  // BusyBox 1.35 fails, whereas other implementations print zero.
  if (!value) refuse(invocation, `%${kind} without a value`)
  const formatNumber = kind === 'f' ? formatFraction : formatInteger
  const number = formatNumber(invocation, conversion, value.trimStart())
  if (number === undefined) return undefined
  const digits = number.replace('-', '')
  let sign = number.startsWith('-') ? '-' : ''
  if ('dif'.includes(kind)) sign ||= ['+', ' '].find((flag) => flags.includes(flag)) ?? ''
  const padsWithZeros = flags.includes('0') && !flags.includes('-') && (kind === 'f' || precision === undefined)
  return pad(sign + (padsWithZeros ? digits.padStart(width - sign.length, '0') : digits))
}

const RADIXES: Readonly<Record<string, number>> = { o: 8, x: 16, X: 16 }

function formatInteger(
  invocation: ShellCommandInvocation,
  { kind, precision = 1 }: Conversion,
  value: string,
): string | undefined {
  const literal = /^['"][ -~]/.test(value) ? String(value.charCodeAt(1)) : value
  const [, sign, digits] = /^([-+]?)(0x[\da-f]+|0[0-7]*|[1-9]\d*)$/i.exec(literal) ?? []
  if (digits === undefined) return undefined
  if (digits.length > 18 || (sign === '-' && !'di'.includes(kind))) refuse(invocation, `%${kind} of ${value}`)
  const magnitude = BigInt(digits.replace(/^0(?=\d)/, '0o'))
  if (magnitude === 0n) return '0'.repeat(precision)
  const text = magnitude.toString(RADIXES[kind]).padStart(precision, '0')
  return (sign === '-' ? '-' : '') + (kind === 'X' ? text.toUpperCase() : text)
}

function formatFraction(
  invocation: ShellCommandInvocation,
  { precision = 6 }: Conversion,
  value: string,
): string | undefined {
  if (!/^(?:[-+]?(?:[\d.]|inf|nan)|['"])/i.test(value)) return undefined
  if (!/^[-+]?(?:\d{1,18}(?:\.\d*)?|\.\d+)$/.test(value) || precision > 20) refuse(invocation, `%f of '${value}'`)
  if (Object.is(Number(value), -0)) return `-${(0).toFixed(precision)}`
  const isTie = Math.abs(Number(value) * (2 << precision)) % 2 === 1
  // Bash and GNU's printf use a long double, which has more digits, and can lie on the other side of a decimal tie.
  const [whole = '', fraction = ''] = value.split('.')
  const isInexactTie = !isTie && /^50*$/.test(fraction.slice(precision))
  if (isInexactTie || whole.length + precision > 15) assumeBusyBox(invocation, '%f rounds with double precision')
  const truncated = Number(value)
    .toFixed(precision + 1)
    .replace(/\.?\d$/, '')
  // C rounds a tie to the even digit, and JavaScript away from zero.
  if (isTie && /[02468]$/.test(truncated)) return truncated
  return Number(value).toFixed(precision)
}
