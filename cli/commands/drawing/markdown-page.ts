/**
 * Puts a picture into a Markdown page, below a marker such as `<!-- orrery draw k8s/ -->`, and keeps the rest of the
 * page byte for byte. The arguments in a marker are only compared with those of the command line. They are never run.
 */

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename, dirname, extname, join } from 'node:path'
import { Command, type CommandUnknownOpts, Option } from '@commander-js/extra-typings'
import { tryCall } from '#actor-model/base/try-call'
import { detectEncoding, readFileBytes } from '../../common/encoding.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { requireReadableFile } from '../../common/text-file.ts'
import { formatCommandLine, type GivenFlag, getGivenFlags, recordFlags, redactCredentials } from '../../output/rerun.ts'

/** The formats that are written into the page. SVG and PNG go into a file beside the page, which links to it. */
export const BLOCK_FORMATS: readonly string[] = ['mermaid', 'dot', 'plantuml']

/** Four spaces would make the line a block of code. */
const MARKER = /^\ufeff?(?<indent> {0,3})<!--\s*orrery draw(?<args>\s.*?)?-->\s*$/
const OPENING_FENCE =
  /^(?<prefix>\ufeff? {0,3}(?:(?:[-+*]|\d+[.)]) +)*)(?<fence>`{3,}(?!.*`)|~{3,})[ \t]*(?<language>\S*)/
/** Only an image with such a name is replaced, so that the user's own images stay. */
const GENERATED_IMAGE = /^ *!\[[^\]]*\]\(\S+\.orrery-[\da-f]{8}(-\d+)?\.(svg|png)\)\s*$/
const SHELL_WORD = /(?:'[^']*'|"[^"]*"|\\'|[^\s'"])+/g
const QUOTED_PART = /'([^']*)'|"([^"]*)"|\\(')/g

export const isMarkdownPath = (path: string): boolean => /\.(md|markdown)$/i.test(path)

/** The lines that a picture takes, from `start` to before `end`. They follow the marker at once. */
interface Slot {
  readonly start: number
  readonly end: number
  readonly indent: string
}

export class MarkdownPage {
  readonly file: string
  private readonly pictureId: string
  private readonly encoding: ReturnType<typeof detectEncoding>
  /** Each line keeps its line break. */
  private readonly lines: readonly string[]
  private readonly slots: readonly Slot[]

  /**
   * Reads the page. A page that does not exist starts with the marker.
   *
   * @throws {InvalidInputError} When the page lacks the marker of this command, which alone permits a change to it.
   */
  constructor(file: string, command: CommandUnknownOpts) {
    const marker = `<!-- ${formatCommandLine('draw', command.args, listPictureFlags(command))} -->`
    if (existsSync(file)) requireReadableFile(file)
    const bytes = existsSync(file) ? readFileBytes(file) : Buffer.from(`${marker}\n`)
    const encoding = detectEncoding(bytes)
    const text = tryCall(() => new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes))
    if (text === undefined) throw new InvalidInputError(`${file}: is not valid ${encoding}; save the file as UTF-8`)
    this.file = file
    this.pictureId = identifyPicture(command)
    this.encoding = encoding
    this.lines = text.split(/(?<=\n)/)
    this.slots = findSlots(file, this.lines, (args) => identifyMarkedPicture(args, command) === this.pictureId)
    if (this.slots.length === 0)
      throw new InvalidInputError(
        `${file}: has no marker for this picture. Add this line where the picture belongs, outside any code block:\n  ${marker}`,
      )
  }

  /** Returns the path for an image of the picture. The arguments decide it, so that a page can have several. */
  locateImage(extension: string): string {
    const digest = createHash('sha256').update(this.pictureId).digest('hex').slice(0, 8)
    return join(dirname(this.file), `${basename(this.file, extname(this.file))}.orrery-${digest}${extension}`)
  }

  /** Returns the content of the page with the picture in a code block. */
  withCodeBlock(language: string, code: string): Buffer {
    const lines = code.trimEnd().split(/\r?\n/)
    let fence = '```'
    while (code.includes(fence)) fence += '`'
    return this.withLines([fence + language, ...lines, fence])
  }

  /** Returns the content of the page with images that lie beside it. */
  withImages(description: string, files: readonly string[]): Buffer {
    const toUrl = (file: string) => encodeURIComponent(basename(file)).replaceAll('(', '%28').replaceAll(')', '%29')
    return this.withLines(files.map((file) => `![${description}](${toUrl(file)})`))
  }

  private withLines(picture: readonly string[]): Buffer {
    const lines = [...this.lines]
    for (const { start, end, indent } of this.slots.toReversed()) {
      const lineBreak = findLineBreak(lines[start - 1]) ?? findLineBreak(lines[0]) ?? '\n'
      const text = picture.map((line) => (line && indent) + line).join(lineBreak)
      const finalBreak = findLineBreak(lines[end - 1]) ?? ''
      const markerEnd = findLineBreak(lines[start - 1]) === undefined ? lineBreak : ''
      lines.splice(start, end - start, markerEnd + (this.getGap(start, end) ?? lineBreak) + text + finalBreak)
    }
    if (this.encoding === 'utf-8') return Buffer.from(lines.join(''))
    const bytes = Buffer.from(lines.join(''), 'utf16le')
    return this.encoding === 'utf-16le' ? bytes : bytes.swap16()
  }

  /** Returns the blank lines above the present picture, which a formatter may have changed. */
  private getGap(start: number, end: number): string | undefined {
    return start === end ? undefined : this.lines.slice(start, skipBlankLines(this.lines, start)).join('')
  }
}

const findLineBreak = (line = ''): string | undefined => /\r?\n$/.exec(line)?.[0]

function skipBlankLines(lines: readonly string[], start: number): number {
  let index = start
  while (lines[index]?.trim() === '') index++
  return index
}

function findSlots(file: string, lines: readonly string[], isOurs: (args: string) => boolean): Slot[] {
  const slots: Slot[] = []
  for (let index = 0; index < lines.length; index++) {
    const line = lines[index] ?? ''
    const marker = MARKER.exec(line)?.groups
    if (OPENING_FENCE.test(line)) index = findClosingFence(lines, index) ?? lines.length
    else if (marker !== undefined && isOurs(marker['args'] ?? ''))
      slots.push({ start: index + 1, end: findPictureEnd(file, lines, index + 1), indent: marker['indent'] ?? '' })
  }
  return slots
}

/** Follows CommonMark: a closing fence is at least as long as the opening one, and nothing follows it. */
function findClosingFence(lines: readonly string[], opening: number): number | undefined {
  const { prefix = '', fence = '' } = OPENING_FENCE.exec(lines[opening] ?? '')?.groups ?? {}
  const closing = new RegExp(`^ {0,${prefix.length + 3}}${fence}+\\s*$`)
  for (let index = opening + 1; index < lines.length; index++) if (closing.test(lines[index] ?? '')) return index
  return undefined
}

/** Returns the index after the picture that follows a marker, or `start` if there is none yet. */
function findPictureEnd(file: string, lines: readonly string[], start: number): number {
  const first = skipBlankLines(lines, start)
  let end = first
  while (GENERATED_IMAGE.test(lines[end] ?? '')) end++
  if (end > first) return end
  const { prefix = '', fence = '', language = '' } = OPENING_FENCE.exec(lines[first] ?? '')?.groups ?? {}
  if (!BLOCK_FORMATS.includes(language) || prefix.trim() !== '') return start
  const closing = findClosingFence(lines, first)
  // Without its own closing fence, the block reaches to that of a later block, and has the user's text in it.
  if (closing === undefined || lines.slice(first + 1, closing).some((line) => line.trimStart().startsWith(fence)))
    throw new InvalidInputError(
      `${file}:${first + 1}: this code block is not closed; add a line with ${fence} after it`,
    )
  return closing + 1
}

/** Lists the flags that decide what the picture shows. A marker need not have the credentials among their values. */
function listPictureFlags(command: CommandUnknownOpts): GivenFlag[] {
  const isAboutOutput = ([flag, value]: GivenFlag): boolean =>
    flag === '--out' || flag === '--check' || (flag === '--format' && value === 'mermaid')
  return getGivenFlags(command)
    .filter((flag) => !isAboutOutput(flag))
    .map(redactCredentials)
}

/** The result does not depend on the order or spelling of flags, or on how a platform writes a path. */
function identifyPicture(command: CommandUnknownOpts, inputs: readonly string[] = command.args): string {
  const normalize = (word = ''): string => word.replaceAll('\\', '/').replace(/^\.\/(?=.)/, '')
  const flags = listPictureFlags(command).toSorted(([a], [b]) => a.localeCompare(b, 'en'))
  return JSON.stringify([inputs.map(normalize), flags.map(([flag, value]) => [flag, normalize(value)])])
}

/** Returns undefined if the marker's arguments are invalid. */
function identifyMarkedPicture(args: string, command: CommandUnknownOpts): string | undefined {
  const words = (args.match(SHELL_WORD) ?? []).map((word) => word.replaceAll(QUOTED_PART, '$1$2$3'))
  // These copies of the flags have no parsers, some of which would read the files that the page names.
  const parser = new Command().exitOverride().configureOutput({ outputError: () => undefined })
  for (const { flags } of command.options) parser.addOption(new Option(flags))
  const parsed = tryCall(() => recordFlags(parser).parseOptions(words))
  return parsed?.unknown.length === 0 ? identifyPicture(parser, parsed.operands) : undefined
}
