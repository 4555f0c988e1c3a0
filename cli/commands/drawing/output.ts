/** Writes a drawing to standard output, to files or into a Markdown page. With `--check`, it only compares. */

import { existsSync, readFileSync } from 'node:fs'
import { extname } from 'node:path'
import type { CommandUnknownOpts } from '@commander-js/extra-typings'
import type { DiagramView } from '#runtime/diagrams/steps'
import { decodeText } from '../../common/encoding.ts'
import { EXIT_CODES, InvalidInputError } from '../../common/errors.ts'
import { requireReadableFile } from '../../common/text-file.ts'
import { writeUnfilteredFile } from '../../output/files.ts'
import { filterDocument, type OutputFormat } from '../../output/filter.ts'
import { assertSafeOutputs } from '../../output/overwrite.ts'
import { renderPng } from '../../output/png.ts'
import { formatCommandLine, getGivenFlags, redactCredentials } from '../../output/rerun.ts'
import { printDocument, printErrorLine } from '../../output/terminal.ts'
import { type DrawFlags, EXTENSIONS_BY_FORMAT, type Format } from './flags.ts'
import { BLOCK_FORMATS, isMarkdownPath, MarkdownPage } from './markdown-page.ts'

/** The filtered content of each file, by path. */
export type PictureFiles = Map<string, string | Uint8Array>

/** The text of a picture, or a list with one text for each slide. */
type Drawing = string | string[]

/**
 * Checks `--out` before anything is drawn, which can take long.
 *
 * @param inputs The files that must not be overwritten.
 * @returns A function that takes the drawing, and resolves to false if `--check` has found a stale file.
 */
export function prepareOutput(
  command: CommandUnknownOpts,
  view: DiagramView,
  format: Format,
  inputs: readonly string[],
): (drawing: Drawing) => Promise<boolean> {
  const { out, check } = command.opts() as DrawFlags
  if (out === undefined) {
    if (format === 'png') throw new InvalidInputError('a PNG needs --out FILE')
    return async (drawing) => {
      printDrawing(drawing, format)
      return true
    }
  }
  if (!isMarkdownPath(out)) {
    assertSafeOutputs({ out }, inputs)
    return async (drawing) => {
      const files = await renderFiles(drawing, format, out, inputs)
      const isCurrent = saveOrCheck(command, files)
      if (files.size > 1 && !check)
        printErrorLine(`Wrote ${files.size} slides, from ${out} to ${[...files.keys()].at(-1)}.`)
      return isCurrent
    }
  }
  const isImage = format === 'svg' || format === 'png'
  if (!isImage && !BLOCK_FORMATS.includes(format))
    throw new InvalidInputError(`a Markdown page cannot show ${format}; use ${BLOCK_FORMATS.join(', ')}, svg or png`)
  // The page is read again before it is written, because an editor or another command may change it meanwhile.
  const readPage = () => new MarkdownPage(out, command)
  const image = readPage().locateImage(EXTENSIONS_BY_FORMAT[format])
  if (!isImage) return async (drawing) => saveOrCheck(command, renderCodeBlock(drawing, format, readPage()))
  return async (drawing) => {
    const files = await renderFiles(drawing, format, image, inputs)
    return saveOrCheck(command, files.set(out, readPage().withImages(view, [...files.keys()])))
  }
}

function printDrawing(drawing: Drawing, format: Format): void {
  const pages = [drawing].flat()
  if (pages.length > 1)
    printErrorLine(`warning: this is slide 1 of ${pages.length}; for all of them, add --out FILE or --format html`)
  printDocument(pages[0] ?? '', toOutputFormat(format))
}

function renderCodeBlock(drawing: Drawing, format: Format, page: MarkdownPage): PictureFiles {
  const [code = '', ...others] = [drawing].flat()
  if (others.length > 0)
    throw new InvalidInputError(`a code block cannot hold ${others.length + 1} slides; use --format svg`)
  return new Map([[page.file, page.withCodeBlock(format, filterDocument(code, 'text'))]])
}

/** Returns the files `FILE.svg`, `FILE-2.svg` and so on. */
export async function renderFiles(
  drawing: Drawing,
  format: Format,
  out: string,
  inputs: readonly string[] = [],
): Promise<PictureFiles> {
  const extension = extname(out)
  const toFile = (i: number) => (i === 0 ? out : `${out.slice(0, out.length - extension.length)}-${i + 1}${extension}`)
  const files: PictureFiles = new Map()
  for (const [i, page] of [drawing].flat().entries()) {
    assertSafeOutputs({ out: toFile(i) }, inputs)
    const text = filterDocument(page, toOutputFormat(format))
    files.set(toFile(i), format === 'png' ? await renderPng(text) : text)
  }
  if (Array.isArray(drawing) && format !== 'html' && existsSync(toFile(files.size)))
    printErrorLine(`warning: ${toFile(files.size)} is not part of this picture, and was left as it is`)
  return files
}

/** Writes the files or, with `--check`, reports those that differ. Returns false if it has reported one. */
export function saveOrCheck(command: CommandUnknownOpts, files: PictureFiles): boolean {
  if (!(command.opts() as DrawFlags).check) {
    for (const [file, content] of files) writeUnfilteredFile(file, content)
    return true
  }
  const stale = [...files].filter(([file, content]) => !hasContent(file, content))
  if (stale.length === 0) return true
  for (const [file] of stale) printErrorLine(`${file} ${existsSync(file) ? 'is out of date' : 'does not exist'}.`)
  const flags = getGivenFlags(command).filter(([flag]) => flag !== '--check')
  printErrorLine(`To update the picture, run: ${formatCommandLine('draw', command.args, flags.map(redactCredentials))}`)
  process.exitCode = EXIT_CODES.checkFailed
  return false
}

/** Git may have checked out a text file with other line breaks. */
function hasContent(file: string, content: string | Uint8Array): boolean {
  if (!existsSync(file)) return false
  requireReadableFile(file)
  const bytes = readFileSync(file)
  if (typeof content !== 'string' && !isMarkdownPath(file)) return bytes.equals(content)
  const toText = (value: Uint8Array): string => decodeText(value).replaceAll('\r\n', '\n')
  return toText(bytes) === toText(Buffer.from(content))
}

function toOutputFormat(format: Format): OutputFormat {
  if (format === 'svg' || format === 'png' || format === 'html') return 'xml'
  return format === 'json' ? format : 'text'
}
